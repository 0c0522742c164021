using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.Checks;

/// <summary>Checks R37: a loaded snapshot has the contents that a replica had when it began one at that position.</summary>
internal sealed class SnapshotContents
{
    private readonly List<(LogPosition Position, StateDigest Digest)> _begun = [];

    public void OnBegun(KeyValueState state) => _begun.Add((state.Applied, StateDigest.Of(state)));

    public void OnLoaded(KeyValueState state)
    {
        var digest = StateDigest.Of(state);
        var differences = _begun.Where(begun => begun.Position == state.Applied).Select(begun => begun.Digest.FindDifference(digest));
        if (differences.ToList() is [{ } part, ..] all && !all.Contains(null))
            throw new SafetyViolationException($"R37: the snapshot at {state.Applied} differs from its state in its {part}");
    }
}
