using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Scaling;

/// <summary>
/// Deletes the storage of a server that was removed, or whose shard was, so that the server can be added again. Either removal is final.
/// But the others may have lost their data since, so the storage goes only while they answer.
/// </summary>
/// <param name="deployment">Servers of shard 0, which knows the removed shards; empty if the server belongs to no other shard.</param>
internal sealed class RemovedData(ImmutableArray<ServerAddress> deployment, TextWriter output)
{
    /// <summary>How long a removed server looks for its cluster. It outlasts a failover, which its removal may have caused.</summary>
    private static readonly TimeSpan ClusterTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    public static bool IsRemovedShard(ShardDirectory? directory, string cluster) =>
        directory?.Shards.Where(listing => $"{listing.Cluster}" == cluster).ToList() is [_, ..] listings
        && listings.TrueForAll(static listing => listing.IsRemoved);

    /// <summary>Deletes the roster of a server that was removed before it had any data. It would keep the server's ports closed.</summary>
    public static void ForgetRoster(string directory)
    {
        if (!RosterFile.ExistsIn(directory))
            return;
        var files = LocalFiles.In(directory);
        using (files.Lock(FileNames.Lock))
            RosterFile.Delete(files);
    }

    /// <summary>Returns whether a cluster has a ready server at one of the addresses.</summary>
    public static async Task<bool> IsRunningAsync(JoinOptions join, ClusterId cluster)
    {
        var initializer = new StoreInitializer(join, isForced: false, ClusterTimeout);
        var started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < ClusterTimeout)
        {
            var survey = await initializer.AskAsync(join.Servers, CancellationToken.None, toleratesRefusal: true).ConfigureAwait(false);
            if (survey.Servers.Any(server => server.Listing.IsReady && server.Listing.Cluster == $"{cluster}"))
                return true;
            await Task.Delay(RetryInterval).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Changes nothing without proof of a removal.</summary>
    /// <param name="isRunning">Returns whether the server's former cluster still serves.</param>
    /// <exception cref="StorageRefusedException">Another process uses the directory.</exception>
    /// <exception cref="IOException">The server was removed, but its cluster does not answer.</exception>
    public async Task DiscardAsync(int id, string directory, Func<ClusterId, Task<bool>> isRunning)
    {
        if (!Directory.Exists(directory))
            return;
        var files = LocalFiles.In(directory);
        using var directoryLock = files.Lock(FileNames.Lock);
        if (await FindRemovalAsync(id, directory, files, isRunning).ConfigureAwait(false) is not { } reason)
            return;

        output.WriteLine($"Deleting the data in {directory}, because {reason}");
        files.Create(FileNames.Discarding).Dispose();
        files.SyncDirectory();

        // Without its identity, what an interruption leaves cannot pass for a server's storage.
        foreach (var name in files.List().Where(IsDiscarded).OrderBy(static name => name != FileNames.Identity))
            files.DeleteDurably(name, pause: null);
        files.DeleteDurably(FileNames.Discarding, pause: null);
    }

    /// <summary>
    /// Keeps a server without data from starting while its peers still run a shard that was removed. They would refill it, or leave it
    /// with their list of members, and it could then not become part of a new store.
    /// </summary>
    public async Task AwaitRemovedPeersAsync(JoinOptions join, string directory)
    {
        if (deployment.IsEmpty || StartingRoster.MayExistIn(directory))
            return;
        var initializer = new StoreInitializer(join, isForced: false, ClusterTimeout);
        ShardDirectory? shards = null;
        var reported = "";
        while (true)
        {
            var survey = await initializer.AskAsync(join.Servers, CancellationToken.None, toleratesRefusal: true).ConfigureAwait(false);
            shards ??= survey.Stores.Any() ? ReadDirectory() : null;
            var peers = string.Join(", ", survey.Stores.Where(server => IsRemovedShard(shards, server.Listing.Cluster)));
            if (peers.Length == 0)
                return;
            if (peers != reported)
                output.WriteLine($"Waiting for the other servers of the removed shard. Stop or restart them too: {peers}");
            reported = peers;
            await Task.Delay(RetryInterval).ConfigureAwait(false);
        }
    }

    /// <summary>The directory may also hold an operator's files, such as a backup.</summary>
    private static bool IsDiscarded(string name) =>
        FileNames.IsPartOfStorage(name) || FileNames.IsTemporary(name) || name == FileNames.InsecureCluster;

    private async Task<string?> FindRemovalAsync(int id, string directory, IFileSystem files, Func<ClusterId, Task<bool>> isRunning)
    {
        if (files.List().Contains(FileNames.Discarding))
            return "an earlier start has begun to delete it";
        if (StartingRoster.ReadIdentity(files) is not { ClusterId: var cluster } identity)
            return null;
        if (cluster != ClusterId.None && IsRemovedShard(ReadDirectory(), $"{cluster}"))
            return "its shard was removed from the deployment";

        // The directory may be that of another server, which is still a member.
        if (RosterFile.Read(files) is not { } roster || roster.IdOf(identity.Server) != id || !roster.HasRemoved(id))
            return null;
        return cluster == ClusterId.None || await isRunning(cluster).ConfigureAwait(false)
            ? $"server {id} was removed from the cluster"
            : throw new IOException(
                $"Server {id} was removed from cluster {cluster}, which has no ready server at the addresses in join. The data in "
                + $"{directory} is kept, because it may be the last copy. Start that cluster. If it is lost, see `akkakv recover`, or "
                + "empty the directory.");
    }

    /// <summary>Makes one attempt. All servers may be restarting, so a shard must be able to start without the others.</summary>
    private ShardDirectory? ReadDirectory()
    {
        if (deployment.IsEmpty)
            return null;
        using var first = new ShardClient(deployment);
        try
        {
            return first.Read().State is { Id: 0 } state ? state.Directory : null;
        }
        catch (IOException failure)
        {
            output.WriteLine($"Could not ask shard 0 whether this shard was removed, which is not required to start ({failure.Message})");
            return null;
        }
    }
}
