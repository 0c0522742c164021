using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The text file <c>unconfirmed</c>, which holds a <see cref="StoreOrigin"/>. A store without it is confirmed, as are all stores of
/// releases that do not know the file. It names its storage, so that it does not pass to another one in the same directory.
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
    public static void Write(IFileSystem files, StoreId storage, StoreOrigin origin)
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
        files.Replace(FileNames.Origin, Encoding.UTF8.GetBytes($"store {storage}\n{yielded}"));
    }

    /// <summary>Returns the storage's origin. A damaged claim is dropped, because its claimant repeats it.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    public static StoreOrigin Read(IFileSystem files, StoreId storage)
    {
        if (!files.List().Contains(FileNames.Origin)) return StoreOrigin.Confirmed;
        using var file = files.Open(FileNames.Origin);
        var buffer = new byte[FileBytesMax];
        var lines = Encoding.UTF8.GetString(buffer, 0, file.Read(0, buffer)).Split('\n');
        return lines[0] == $"store {storage}"
            ? new StoreOrigin(IsConfirmed: false, lines.Length > 1 ? ParseClaim(lines[1]) : null)
            : StoreOrigin.Confirmed;
    }

    /// <summary>Returns the origin with which storage starts. That of empty storage is decided anew at each start.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="storage">The storage's id.</param>
    /// <param name="mode">Whether the storage is empty.</param>
    /// <param name="mayBootstrapItself">Whether empty storage may bootstrap without an operator. It is marked before it can.</param>
    public static StoreOrigin Prepare(IFileSystem files, StoreId storage, StoreMode mode, bool mayBootstrapItself)
    {
        if (mode == StoreMode.Voter) return Read(files, storage);
        var origin = mayBootstrapItself ? StoreOrigin.Unconfirmed : StoreOrigin.Confirmed;
        if (Read(files, storage) != origin) Write(files, storage, origin);
        return origin;
    }

    private static Claim? ParseClaim(string line) =>
        line.Split(' ') is ["yielded", var kind, var cluster, var claimant] && Guid.TryParseExact(cluster, "N", out var id)
            ? new Claim(kind == "shard" ? ClaimKind.Shard : ClaimKind.Member, claimant, new ClusterId(id), IsProven: true)
            : null;
}
