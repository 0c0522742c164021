using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Hosting;

/// <summary>
/// Replaces a stopping server as its shard's primary while it still serves clients. Otherwise the other shards would redirect clients to a
/// closed port, and StackExchange.Redis would wait there for seconds.
/// </summary>
internal sealed class PrimaryHandOver(IReplicaView view, IShardLinks links, int serverId, ILoggingAdapter log)
{
    /// <summary>The longest delay of the shutdown. It must be less than the 5 s that Akka.NET allows for a shutdown phase.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>The time that the other shards' followers get to apply the change, and clients to follow an earlier redirect.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    /// <summary>Does nothing unless this server is the primary of a shard, and another server can take over.</summary>
    /// <param name="standDown">Ends this server's leadership for good.</param>
    public async Task RunAsync(Action standDown)
    {
        if (view.State.Shard is not { Listing.IsRemoved: false } shard || shard.Listing.Primary.Id != serverId || !HasSuccessor()) return;
        standDown();
        using var deadline = new CancellationTokenSource(Timeout);
        try
        {
            while (view.State.Shard?.Listing.Primary.Id == serverId) await Task.Delay(PollInterval, deadline.Token).ConfigureAwait(false);
            await AnnounceAsync().WaitAsync(deadline.Token).ConfigureAwait(false);
            await Task.Delay(Grace, CancellationToken.None).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            log.Warning(
                "Not all shards have confirmed a new primary within {0} s. They may redirect clients to this server until they learn of it",
                Timeout.TotalSeconds);
        }
    }

    private bool HasSuccessor() => view.Status is { Ready: true } status && status.Peers.Any(
        peer => peer.Id != status.Id && peer.Reachable && status.Roster?.Voters.Contains(peer.Id) == true);

    /// <summary>The new leader announces the same, but only a reply tells this server that another shard has logged it.</summary>
    private Task AnnounceAsync()
    {
        if (view.State.Shard is not { } shard) return Task.CompletedTask;
        var request = ShardOperation.Request<ShardLearn>(ShardEncoder.Encode(shard.Directory));
        return Task.WhenAll(shard.Directory.Members.Where(other => other != shard.Id).Select(other =>
        {
            var replied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            links.Call(other, request, _ => replied.SetResult());
            return replied.Task;
        }));
    }
}
