using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Tiering;

/// <summary>
/// Pins the stubs of one server, and loads their values only after several checkpoints (rule R38). The reply must be the one that the read
/// would have had at once.
/// </summary>
internal sealed class DeferredReader
{
    private const int Checkpoints = 4;

    private (string[] Request, ReadSet Pinned, string Expected, long DueAt)? _read;

    /// <summary>True for a mutant whose reads do not keep their files.</summary>
    public bool ReleasesFiles { get; set; }

    public void OnStarting() => _read = null;

    public void Step(KeyValueState state, ValueStore values)
    {
        if (_read is not var (request, pinned, expected, dueAt))
        {
            if (state.HasColdValues) Begin(state, values);
            return;
        }

        if (values.Checkpoints < dueAt) return;
        _read = null;
        if (pinned.Reader?.IsAbandoned != true && Run(request, pinned) is var actual && actual != expected)
            throw new SafetyViolationException($"R38: a deferred read gives {actual} instead of {expected}");
        pinned.Dispose();
    }

    private static string Run(string[] request, ReadSet pinned) => $"{IndexReads.Run(RandomCommands.ArgumentsOf(request), pinned)}";

    private void Begin(KeyValueState state, ValueStore values)
    {
        string[] request = ["MGET", "absent", .. ServerTiering.StubsOf(state).Select(static stub => Encoding.ASCII.GetString(stub.Key))];
        _read = (request, Pin(), Run(request, Pin()), values.Checkpoints + Checkpoints);
        if (ReleasesFiles) _read.Value.Pinned.Dispose();

        ReadSet Pin() => ReadSet.Of(TestCommands.FindFor(request), RandomCommands.ArgumentsOf(request), state);
    }
}
