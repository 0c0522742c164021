namespace AkkaKv.Core.Replication;

/// <summary>
/// Rate-limits the notices about servers with another configuration or cluster id (rule R17), which retry many times a second. Each server
/// is reported at first, when the mismatch changes, and otherwise once a minute.
/// </summary>
internal sealed class ConfigurationMismatchLog
{
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ReplicaId, (Notice.ConfigurationRefused Notice, Instant At)> _reported = [];

    /// <summary>Adds the notice unless it was reported recently.</summary>
    public void Report(List<Notice> notices, Notice.ConfigurationRefused refused, Instant now)
    {
        if (_reported.TryGetValue(refused.Other, out var last) && last.Notice == refused && now < last.At + RepeatInterval) return;
        _reported[refused.Other] = (refused, now);
        notices.Add(refused);
    }
}
