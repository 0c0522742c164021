using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>Measures for how long each replica has lacked an entry that another one has. It serves monitoring only.</summary>
internal sealed class LagTimer
{
    /// <summary>A mark covers up to this fraction of its replica's lag, so a lag of a month takes some hundred marks.</summary>
    private const int Resolution = 32;

    /// <summary>By ordinal: the indexes that the replica has not reached, with the times at which another one had.</summary>
    private readonly List<(LogIndex Index, Instant Since)>?[] _marks = new List<(LogIndex, Instant)>?[Limits.ReplicasMax];

    /// <summary>Returns the leader's reports with their <see cref="PeerStatus.LagTime"/>.</summary>
    public ImmutableArray<PeerStatus> Measure(ImmutableArray<PeerStatus> peers, Instant now)
    {
        var (end, timed) = (LogIndex.Zero, peers);
        foreach (var peer in peers) end = LogIndex.Max(end, peer.Match);
        for (var i = 0; i < peers.Length; i++)
        {
            if (Measure(peers[i], end, now) is { Ticks: > 0 } time) timed = timed.SetItem(i, peers[i] with { LagTime = time });
        }

        return timed;
    }

    private TimeSpan Measure(PeerStatus peer, LogIndex end, Instant now)
    {
        var marks = _marks[peer.Id.Ordinal] ??= [];
        var reached = 0;
        while (reached < marks.Count && marks[reached].Index <= peer.Match) reached++;
        marks.RemoveRange(0, reached);

        if (end > (marks is [.., var last] ? last.Index : peer.Match))
        {
            if (marks is [var oldest, ..] && now - marks[^1].Since < (now - oldest.Since) / Resolution)
                marks[^1] = (end, marks[^1].Since);
            else
                marks.Add((end, now));
        }

        return marks is [var first, ..] ? now - first.Since : TimeSpan.Zero;
    }
}
