using AkkaKv.Core;

namespace AkkaKv.Storage;

/// <summary>
/// A store that has never held data or voted. Its ordinal is only the one that its server assumed at its first start, so it may take
/// another.
/// </summary>
internal static class EmptyStore
{
    /// <summary>Returns whether a stopped server's store is empty. A damaged one is not.</summary>
    /// <exception cref="StoreRefusedException">Another process uses the directory.</exception>
    public static bool IsIn(IFileSystem files, StoreIdentity identity)
    {
        using var store = TryOpen(files, identity);
        return store is not null;
    }

    /// <summary>Gives a stopped server's store to another ordinal if it is empty. Otherwise it does nothing.</summary>
    /// <exception cref="StoreRefusedException">Another process uses the directory.</exception>
    public static void Assign(IFileSystem files, StoreIdentity identity, ReplicaId ordinal)
    {
        if (identity.Server == ordinal) return;
        using var store = TryOpen(files, identity);
        if (store is not null) (store.Identity with { Server = ordinal }).Write(files);
    }

    /// <summary>The identity file may lag behind the log, so only the log shows that a store is empty.</summary>
    private static StoppedStore? TryOpen(IFileSystem files, StoreIdentity identity)
    {
        if (identity.ClusterId != ClusterId.None) return null;
        try
        {
            var store = StoppedStore.Open(files);
            if (store.Mode == StoreMode.Blank) return store;
            store.Dispose();
            return null;
        }
        catch (DamagedDataException)
        {
            return null;
        }
    }
}
