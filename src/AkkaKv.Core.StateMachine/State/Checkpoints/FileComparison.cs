namespace AkkaKv.Core.State;

/// <summary>
/// Compares the live items of a data file with the keys in memory, on any thread. It finds a value that has changed without becoming dirty,
/// which no checksum shows.
/// </summary>
/// <param name="source">The file's table. A flush or another server's snapshot may need its memory meanwhile.</param>
internal sealed class FileComparison(int database, WeakReference<KeyTable> source, FileGroup file)
{
    private readonly long _returns = file.Returns;
    private int _nextEntry;

    /// <summary>Returns a decoder that fails at a live item that differs from its key; null if the state no longer uses the file.</summary>
    public static DataFileDecoder? CreateDecoder(KeyValueState state, DataFile stored)
    {
        foreach (var (database, table) in state.Tables)
        {
            if (table.Files.ListFiles().Find(file => file.Id == stored.Id) is not { } file) continue;

            // The file may have been written in a staging area, whose rules allow an incomplete collection.
            var comparison = new FileComparison(database, new WeakReference<KeyTable>(table), file);
            return new DataFileDecoder(stored with { Database = Databases.FirstStaged }, (_, key, hash) => comparison.Check(key, hash));
        }

        return null;
    }

    private void Check(ReadOnlySpan<byte> key, ulong hash)
    {
        if (!source.TryGetTarget(out var table)) return;

        // A key leaves its file before it changes, so one that is still current afterwards has not changed during the comparison.
        var entry = _nextEntry++;
        if (IsCurrent(table, entry) && Differs(table, key, entry, hash) && IsCurrent(table, entry))
            throw new SnapshotDamagedException(ItemValidator.Describe(database, key, "differs from its value in memory"));
    }

    private bool IsCurrent(KeyTable table, int entry) => table.Files.IsCurrent(file, entry, _returns);

    private bool Differs(KeyTable table, ReadOnlySpan<byte> key, int entry, ulong hash)
    {
        var item = table.FindStored(key, table.Hash(key), ItemAccess.Copy);
        if (item is ColdItem) return false;
        if (item is not CollectionItem collection) return item is null || StateDigest.HashOf(item) != hash;
        if (!collection.Ownership.TryEnterRead()) return false;
        try
        {
            return IsCurrent(table, entry) && StateDigest.HashOf(item) != hash;
        }
        finally
        {
            collection.Ownership.ExitRead();
        }
    }
}
