using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.RespClient;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Scaling;

/// <summary>
/// Empties the data directory of a server that was removed, or whose shard was, so that the server can be added again. Either removal is
/// final, and is committed only once other servers have all the data.
/// </summary>
/// <param name="deployment">Servers of shard 0, which knows the removed shards; empty if the server belongs to no other shard.</param>
internal sealed class RemovedData(ImmutableArray<ServerAddress> deployment, TextWriter output)
{
    public static bool IsRemovedShard(ShardDirectory? directory, string cluster) =>
        directory?.Shards.Where(listing => $"{listing.Cluster}" == cluster).ToList() is [_, ..] listings
        && listings.TrueForAll(static listing => listing.IsRemoved);

    /// <summary>Deletes the roster of a server that was removed before it had any data. It would keep the server's ports closed.</summary>
    public static void ForgetRoster(string directory)
    {
        if (!RosterFile.ExistsIn(directory))
            return;
        var files = LocalFiles.In(directory, EventLoop.IsPortable);
        using (files.Lock(FileNames.Lock))
            RosterFile.Delete(files);
    }

    /// <summary>Changes nothing without proof of a removal.</summary>
    /// <exception cref="StorageRefusedException">Another process uses the directory.</exception>
    public void Discard(int id, string directory)
    {
        if (!Directory.Exists(directory))
            return;
        var files = LocalFiles.In(directory, EventLoop.IsPortable);
        using var directoryLock = files.Lock(FileNames.Lock);
        if (FindRemoval(id, files) is not { } reason)
            return;

        output.WriteLine($"Deleting the data in {directory}, because {reason}");
        files.Create(FileNames.Discarding).Dispose();
        files.SyncDirectory();

        // Without its identity, what an interruption leaves cannot pass for a server's storage.
        foreach (var name in files.List().Except([FileNames.Lock, FileNames.Discarding]).OrderBy(static name => name != FileNames.Identity))
            files.DeleteDurably(name, pause: null);
        files.DeleteDurably(FileNames.Discarding, pause: null);
    }

    private string? FindRemoval(int id, IFileSystem files)
    {
        if (files.List().Contains(FileNames.Discarding))
            return "an earlier start has begun to delete it";
        if (StartingRoster.ReadIdentity(files) is not { } identity)
            return null;

        // The directory may be that of another server, which is still a member.
        if (RosterFile.Read(files) is { } roster && roster.IdOf(identity.Server) == id && roster.HasRemoved(id))
            return $"server {id} was removed from the cluster";
        return identity.ClusterId != ClusterId.None && IsRemovedShard(ReadDirectory(), $"{identity.ClusterId}")
            ? "its shard was removed from the deployment"
            : null;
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
