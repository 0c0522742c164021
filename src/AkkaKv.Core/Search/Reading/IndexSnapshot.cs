using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// One index and its documents at one instant. Outside the log it is opened in constant time, and stays as it is until it is disposed,
/// while writes continue. Used by one thread at a time.
/// </summary>
internal sealed class IndexSnapshot : IDisposable
{
    private IndexVersion? _entered;
    private SupersededDocument? _superseded;
    private Dictionary<byte[], CollectionItem>? _old;

    private IndexSnapshot(ListedIndex? listed, long expiryTime) => (Listed, ExpiryTime) = (listed, expiryTime);

    /// <summary>Null if no index has the name.</summary>
    public ListedIndex? Listed { get; }

    /// <summary>Null if there is no such index, or if it is <see cref="IsBehind"/>.</summary>
    public IndexContent? Content { get; private init; }

    /// <summary>True if this server cannot answer yet, because the index lacks documents.</summary>
    public bool IsBehind { get; private init; }

    /// <summary>True if a command in the log is <see cref="IsBehind"/> because the index is too large for the servers.</summary>
    public bool IsTooLarge { get; private init; }

    /// <summary>The state of the shard when the index was opened outside the log; otherwise null.</summary>
    public ShardState? Shard { get; private init; }

    /// <summary>Keys and fields whose expiry is at or before this time are gone, although the index may still have them.</summary>
    public long ExpiryTime { get; }

    /// <summary>Opens an index outside the log. Like any read, it counts only if the state has not changed meanwhile.</summary>
    public static IndexSnapshot Open(KeyValueState state, ReadOnlySpan<byte> name)
    {
        var isPublished = state.Indexes.Catalog.IsPublished;
        var listed = state.Indexes.Catalog.Find(name);
        var version = listed?.Index.Published is { } published && published.Ownership.TryEnterRead() ? published : null;
        return new IndexSnapshot(listed, state.Indexes.Rules.HidesExpired ? state.ExpiryTime : 0)
        {
            Content = version?.Content,
            IsBehind = listed is null ? !isPublished : version is null,
            Shard = state.Shard,
            _entered = version,
            _superseded = state.Indexes.Rules.ReadsSuperseded ? version?.Superseded : null,
        };
    }

    /// <summary>Opens an index for a command in the log. It is valid until the next write.</summary>
    /// <param name="isCurrent">False if the command must treat the index as being built.</param>
    public static IndexSnapshot InLog(ListedIndex? listed, bool isCurrent, long expiryTime, bool isTooLarge = false) =>
        new(listed, expiryTime)
        {
            Content = isCurrent ? listed?.Index.Content : null,
            IsBehind = listed is not null && !isCurrent,
            IsTooLarge = isTooLarge,
        };

    /// <summary>Returns a document of the index as it is stored, including what has expired.</summary>
    public CollectionItem Load(ReadOnlySpan<byte> key)
    {
        // The writer adds a document to the list before it replaces it, so the table must be read first.
        var index = Listed!.Index;
        var current = index.Table.Find(key, index.Table.Hash(key), ItemAccess.Copy);
        for (; _superseded?.Next is { Document: { } document } next; _superseded = next)
            (_old ??= new Dictionary<byte[], CollectionItem>(index.Comparer)).TryAdd(document.KeyArray, document);
        return _old?.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var old) == true ? old : (CollectionItem)current!;
    }

    public void Dispose()
    {
        _entered?.Ownership.ExitRead();
        (_entered, _superseded, _old) = (null, null, null);
    }
}
