using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// Checks I10: timestamps advance with true time, regardless of single wall clocks and of leader changes. If all wall clocks are set
/// forward, cluster time follows them once (R14), and must from then on stay with them.
/// </summary>
internal sealed class TimestampChecks(SimulatedCluster cluster)
{
    /// <summary>A takeover uses readings of clocks that are at most this old, because it is abandoned after that time.</summary>
    private const long SpreadMillisecondsMax = 2_000;

    private readonly Dictionary<Epoch, LogIndex> _checked = [];
    private readonly Offsets _initial = new();

    /// <summary>The offset to which all wall clocks were set, and the timestamps that have followed them; null until then.</summary>
    private (long Offset, Offsets Followed)? _set;

    /// <summary>The first epoch that has followed the clocks. A deposed leader of an earlier one may still use the old time.</summary>
    private Epoch? _followedIn;

    /// <summary>Records that all wall clocks are now ahead of true time by this much, and that all clocks run at the true rate.</summary>
    public void OnClocksSet(long offsetMilliseconds) =>
        _set = (offsetMilliseconds, new Offsets { Least = offsetMilliseconds, Most = offsetMilliseconds });

    public void OnAppended(LogPosition entry, long timestamp)
    {
        if (entry.Index <= _checked.GetValueOrDefault(entry.Epoch)) return;
        _checked[entry.Epoch] = entry.Index;
        var offset = timestamp - SimulatedClock.TrueMilliseconds(cluster.Timeline);
        if (_set is var (wall, followed) && (_followedIn <= entry.Epoch || offset >= wall - (ClusterClock.Tolerance / 1000)))
        {
            _followedIn ??= entry.Epoch;
            followed.Add(entry, offset);
        }
        else if (!cluster.Plan.Has(Faults.ClockRate))
        {
            _initial.Add(entry, offset);
        }
    }

    /// <summary>The range of the differences between timestamps and true time, in milliseconds.</summary>
    private sealed class Offsets
    {
        public long Least { get; set; } = long.MaxValue;

        public long Most { get; set; } = long.MinValue;

        public void Add(LogPosition entry, long offset)
        {
            (Least, Most) = (Math.Min(Least, offset), Math.Max(Most, offset));
            if (Most - Least > SpreadMillisecondsMax)
                throw new SafetyViolationException($"I10: the timestamp of {entry} is off by {offset} ms, others by {Least} to {Most}");
        }
    }
}
