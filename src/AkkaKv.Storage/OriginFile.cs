using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The text file <c>unconfirmed</c>, which holds a <see cref="StoreOrigin"/>. A store without it is confirmed, as are all stores of
/// releases that do not know the file. It names its store, so that it does not pass to another one in the same directory.
/// <code>
/// store ID
/// yielded member|shard CLUSTER CLAIMANT     (only if the store has yielded)
/// </code>
/// </summary>
internal static class OriginFile
{
    private const int FileBytesMax = 1024;

    /// <summary>Replaces or deletes the file durably. The caller must hold the directory's lock.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    public static void Write(IFileSystem files, StoreId store, StoreOrigin origin)
    {
        if (origin.IsConfirmed)
        {
            if (!files.List().Contains(FileNames.Origin)) return;
            files.Delete(FileNames.Origin);
            files.SyncDirectory();
            return;
        }

        var yielded = origin.YieldedTo is { } claim
            ? $"yielded {(claim.Kind == ClaimKind.Shard ? "shard" : "member")} {claim.Cluster} {claim.Claimant}\n"
            : "";
        files.Replace(FileNames.Origin, Encoding.UTF8.GetBytes($"store {store}\n{yielded}"));
    }

    /// <summary>Returns a store's origin. A damaged claim is dropped, because its claimant repeats it.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    public static StoreOrigin Read(IFileSystem files, StoreId store)
    {
        if (!files.List().Contains(FileNames.Origin)) return StoreOrigin.Confirmed;
        using var file = files.Open(FileNames.Origin);
        var buffer = new byte[FileBytesMax];
        var lines = Encoding.UTF8.GetString(buffer, 0, file.Read(0, buffer)).Split('\n');
        return lines[0] == $"store {store}"
            ? new StoreOrigin(IsConfirmed: false, lines.Length > 1 ? ParseClaim(lines[1]) : null)
            : StoreOrigin.Confirmed;
    }

    /// <summary>Returns the origin with which a store starts. That of an empty store is decided anew at each start.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="store">The store's id.</param>
    /// <param name="mode">Whether the store is empty.</param>
    /// <param name="mayBootstrapItself">Whether an empty store may bootstrap without an operator. It is marked before it can.</param>
    public static StoreOrigin Prepare(IFileSystem files, StoreId store, StoreMode mode, bool mayBootstrapItself)
    {
        if (mode == StoreMode.Voter) return Read(files, store);
        var origin = mayBootstrapItself ? StoreOrigin.Unconfirmed : StoreOrigin.Confirmed;
        if (Read(files, store) != origin) Write(files, store, origin);
        return origin;
    }

    private static Claim? ParseClaim(string line) =>
        line.Split(' ') is ["yielded", var kind, var cluster, var claimant] && Guid.TryParseExact(cluster, "N", out var id)
            ? new Claim(kind == "shard" ? ClaimKind.Shard : ClaimKind.Member, claimant, new ClusterId(id), IsProven: true)
            : null;
}
