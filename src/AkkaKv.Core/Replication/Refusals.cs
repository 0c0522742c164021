namespace AkkaKv.Core.Replication;

/// <summary>
/// Rate-limits the notices about servers with another configuration or cluster id (rule R17), which retry many times a second. Each server
/// is reported at first, when the mismatch changes, and otherwise once a minute.
/// </summary>
internal sealed class Refusals
{
    private static readonly TimeSpan Repeat = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ReplicaId, (Notice.ConfigurationRefused Notice, Instant At)> _told = [];

    /// <summary>Adds the notice unless it was reported recently.</summary>
    public void Tell(List<Notice> notices, Notice.ConfigurationRefused refused, Instant now)
    {
        if (_told.TryGetValue(refused.Other, out var last) && last.Notice == refused && now < last.At + Repeat) return;
        _told[refused.Other] = (refused, now);
        notices.Add(refused);
    }
}
