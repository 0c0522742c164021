using System.Diagnostics;
using System.Globalization;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>
/// Prevents CPUs from halting, like the kernel's <c>idle=poll</c>. The hypervisor deschedules a halted vCPU and may take tens of
/// milliseconds to resume it, so servers that wait for each other would measure the host. Each CPU gets a busy loop in the SCHED_IDLE
/// class, which yields to all other work. The loops are processes because the GC would have to wait for a starved thread.
/// </summary>
internal sealed class IdleSpinners : IDisposable
{
    public const string Help = """
        Every command except refresh and parts accepts --awake, for virtual machines: it stops idle vCPUs from halting.
        """;

    private readonly List<ChildProcess> _loops = [];

    /// <exception cref="ArgumentException">The system is not Linux, or lacks chrt or taskset.</exception>
    public IdleSpinners()
    {
        if (!OperatingSystem.IsLinux() || ChildProcess.Find("chrt") is not { } chrt || ChildProcess.Find("taskset") is not { } taskset)
            throw new ArgumentException("--awake requires Linux, with chrt and taskset on the PATH.");

        using var self = Process.GetCurrentProcess();
        var cores = (long)self.ProcessorAffinity;
        foreach (var core in Enumerable.Range(0, 64).Where(core => ((cores >> core) & 1) != 0))
        {
            var number = core.ToString(CultureInfo.InvariantCulture);
            _loops.Add(new ChildProcess([taskset, "-c", number, chrt, "--idle", "0", "sh", "-c", "while kill -0 $PPID; do :; done"]));
        }
    }

    public void Dispose() => _loops.ForEach(static loop => loop.Dispose());
}
