using System.Runtime.InteropServices;
using AkkaKv.Core;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// Checks I3: in every log ever written, including truncated ones, a position identifies one entry with one predecessor. By induction, two
/// logs that share a position are identical up to it.
/// </summary>
internal sealed class LogMatching
{
    private readonly Dictionary<LogPosition, (LogPosition Previous, Entry Entry)> _known = [];

    /// <summary>Checks an entry that a server appends after <paramref name="previous"/>.</summary>
    public void OnAppend(ReplicaId by, LogPosition previous, Entry entry)
    {
        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_known, entry.Position, out var exists);
        if (!exists) known = (previous, entry);
        else if (known.Previous != previous)
            throw new SafetyViolationException($"I3: {by} writes {entry} after {previous}, but another log has it after {known.Previous}");
        else if (!IsSame(known.Entry, entry))
            throw new SafetyViolationException($"I3: {by} writes {entry}, but another log has a different entry there: {known.Entry}");
    }

    private static bool IsSame(Entry one, Entry other) =>
        one == other || (one.Timestamp == other.Timestamp && one.Kind == other.Kind && one.Payload.Span.SequenceEqual(other.Payload.Span));
}
