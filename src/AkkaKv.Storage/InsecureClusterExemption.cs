using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// Release 3d2f6b6 had neither TLS nor the setting <c>insecure-cluster</c>, and its configurations must keep working on their own data.
/// A marker file records that a directory came from that release, because the log no longer shows it after the first start.
/// </summary>
internal static class InsecureClusterExemption
{
    /// <summary>The magic and the format version that only that release's snapshots start with.</summary>
    private static ReadOnlySpan<byte> FirstSnapshotPreamble => "AKKV-SNP\u0001\0\0\0"u8;

    /// <summary>Returns whether the directory is exempt, and makes that durable. The storage must not be open.</summary>
    /// <exception cref="StorageRefusedException">Another process uses the directory.</exception>
    public static bool TryClaim(IFileSystem files)
    {
        var names = files.List();
        if (names.Contains(FileNames.InsecureCluster)) return true;
        if (!names.Contains(FileNames.Identity)) return false;
        try
        {
            using var storage = OfflineStorage.Open(files);
            return TryClaim(files, storage);
        }
        catch (DamagedDataException)
        {
            return false; // Recovery reports the damage, or discards the data, once the configuration is accepted.
        }
    }

    /// <summary>Marks the directory as exempt if its storage was last written by that release, and returns whether it was.</summary>
    public static bool TryClaim(IFileSystem files, OfflineStorage storage)
    {
        if (!WasLastWrittenByFirstRelease(storage)) return false;
        files.Replace(FileNames.InsecureCluster, "This data predates akkakv.insecure-cluster: its server may start without TLS.\n"u8);
        return true;
    }

    /// <summary>Ends the exemption, so that a configuration that later loses its certificates is refused.</summary>
    public static void Revoke(IFileSystem files)
    {
        if (!files.List().Contains(FileNames.InsecureCluster)) return;
        files.Delete(FileNames.InsecureCluster);
        files.SyncDirectory();
    }

    private static bool WasLastWrittenByFirstRelease(OfflineStorage storage)
    {
        var hasRequests = false;
        foreach (var entry in storage.ReadAfter(storage.Snapshot.Index))
        {
            if (entry.Kind is not (EntryKind.Barrier or EntryKind.UnboundedRequests)) return false;
            hasRequests |= entry.Kind == EntryKind.UnboundedRequests;
        }

        if (hasRequests) return true;
        using var snapshot = storage.OpenSnapshot();
        if (snapshot is null) return false;
        Span<byte> preamble = stackalloc byte[FirstSnapshotPreamble.Length];
        snapshot.OpenContent().ReadExactly(preamble);
        return preamble.SequenceEqual(FirstSnapshotPreamble);
    }
}
