namespace AkkaKv.Core.Replication;

/// <summary>
/// Caches the newest log entries for change stream readers. Readers that are up to date all request the same few entries, which are thus
/// read and verified only once. May be called from any thread.
/// </summary>
/// <param name="view">The server's replica.</param>
internal sealed class RecentLog(IReplicaView view) : ILogView
{
    private readonly Lock _lock = new();
    private volatile IReadOnlyList<Entry> _newest = [];

    public LogIndex? First => view.Log.First;

    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax)
    {
        if (TryFind(from) is { } known) return known;
        if (_newest is [.., var last] && from <= last.Index) return view.Log.Read(from, bytesMax);
        lock (_lock)
        {
            if (TryFind(from) is { } found) return found;
            var entries = view.Log.Read(from, bytesMax);

            // If the last entry was applied, so were those before it. Unapplied entries may be truncated and must not be cached.
            if (entries is [.., var end] && view.State.Outcomes.TryFind(end.Position, out _) && end.Index <= view.State.AppliedIndex)
                _newest = entries;
            return entries;
        }
    }

    private IReadOnlyList<Entry>? TryFind(LogIndex from)
    {
        var newest = _newest;
        if (newest.Count == 0 || from < newest[0].Index || from > newest[^1].Index) return null;
        return from == newest[0].Index ? newest : [.. newest.Skip((int)(from - newest[0].Index))];
    }
}
