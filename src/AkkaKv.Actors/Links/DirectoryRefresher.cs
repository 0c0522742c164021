using AkkaKv.Core;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Fetches a newer listing after a link was refused for lack of one. A shard that was down while another replaced its servers would
/// otherwise refuse the announcement of that change forever. The listing comes from a server that is already listed, never from the sender.
/// </summary>
internal sealed class DirectoryRefresher(IReplicaView view, ShardLinks links)
{
    /// <summary>The minimum interval between refreshes, because a refused server reconnects.</summary>
    private const long IntervalMilliseconds = 1000;

    /// <summary>The most shards that one refresh asks.</summary>
    private const int SourcesMax = 3;

    private Task _running = Task.CompletedTask;
    private long _nextAt;

    /// <summary>Starts a refresh of a shard's listing, unless one is running or recent. Called on one thread.</summary>
    public void Request(int shard)
    {
        if (!_running.IsCompleted || EventLoop.Clock < _nextAt) return;
        _nextAt = EventLoop.Clock + IntervalMilliseconds;
        _running = Task.Run(() => RefreshAsync(shard));
    }

    private async Task RefreshAsync(int shard)
    {
        if (view.State.Shard is not { } own) return;
        var known = own.Directory.Shards.ElementAtOrDefault(shard);

        // Shard 0 lists a new shard first. Any other shard is the first to know its own servers.
        foreach (var source in own.Directory.Members.Where(id => id != own.Id).OrderBy(id => id != shard).Take(SourcesMax))
        {
            var directory = await links.ReadDirectoryAsync(source).ConfigureAwait(false);
            if (directory?.Shards.ElementAtOrDefault(shard) is not { } listing) continue;
            if (known is not null && !listing.IsNewerThan(known)) continue;
            links.Learn(directory);
            return;
        }
    }
}
