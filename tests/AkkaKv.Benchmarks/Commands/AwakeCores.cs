using System.Diagnostics;
using System.Globalization;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>
/// Keeps the cores from sleeping, as the kernel's <c>idle=poll</c> does. A virtual core that sleeps goes back to its host, who may take
/// tens of milliseconds to return it: servers that wait for one another then measure the host. So each core gets a loop of the idle class,
/// which yields to everything else at once. They are processes, as this one's garbage collector would have to wait for such a thread.
/// </summary>
internal sealed class AwakeCores : IAsyncDisposable
{
    public const string Help = """
        All of these but parts take --awake, for virtual machines: no core sleeps meanwhile, so none has to be woken by the host.
        """;

    private readonly List<ChildProcess> _loops = [];

    /// <exception cref="ArgumentException">This system lacks the means.</exception>
    public AwakeCores()
    {
        if (!OperatingSystem.IsLinux() || ChildProcess.Find("chrt") is not { } chrt || ChildProcess.Find("taskset") is not { } taskset)
            throw new ArgumentException("--awake wants Linux, with chrt and taskset on the PATH.");

        using var self = Process.GetCurrentProcess();
        var cores = (long)self.ProcessorAffinity;
        foreach (var core in Enumerable.Range(0, 64).Where(core => ((cores >> core) & 1) != 0))
        {
            var number = core.ToString(CultureInfo.InvariantCulture);
            _loops.Add(new ChildProcess(taskset, ["-c", number, chrt, "--idle", "0", "sh", "-c", "while kill -0 $PPID; do :; done"]));
        }

        Are = true;
    }

    /// <summary>Whether this run has them.</summary>
    public static bool Are { get; private set; }

    public async ValueTask DisposeAsync()
    {
        foreach (var loop in _loops)
            await loop.DisposeAsync().ConfigureAwait(false);
    }
}
