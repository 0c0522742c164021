using AkkaKv.Core;

namespace AkkaKv.Storage;

/// <summary>
/// Storage that has never held data or voted. Its ordinal is only the one that its server assumed at its first start, so it may take
/// another.
/// </summary>
internal static class EmptyStorage
{
    /// <summary>Returns whether a stopped server's storage is empty. Damaged storage is not.</summary>
    /// <exception cref="StorageRefusedException">Another process uses the directory.</exception>
    public static bool IsIn(IFileSystem files, StorageIdentity identity)
    {
        using var storage = TryOpen(files, identity);
        return storage is not null;
    }

    /// <summary>Gives a stopped server's storage to another ordinal if it is empty. Otherwise it does nothing.</summary>
    /// <exception cref="StorageRefusedException">Another process uses the directory.</exception>
    public static void Assign(IFileSystem files, StorageIdentity identity, ReplicaId ordinal)
    {
        if (identity.Server == ordinal) return;
        using var storage = TryOpen(files, identity);
        if (storage is not null) (storage.Identity with { Server = ordinal }).Write(files);
    }

    /// <summary>The identity file may lag behind the log, so only the log shows that storage is empty.</summary>
    private static OfflineStorage? TryOpen(IFileSystem files, StorageIdentity identity)
    {
        if (identity.ClusterId != ClusterId.None) return null;
        try
        {
            var storage = OfflineStorage.Open(files);
            if (storage.Mode == StoreMode.Blank) return storage;
            storage.Dispose();
            return null;
        }
        catch (DamagedDataException)
        {
            return null;
        }
    }
}
