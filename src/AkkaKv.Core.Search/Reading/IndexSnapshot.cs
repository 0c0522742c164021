using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// One index and its documents at one instant. Outside the log it is opened in constant time, and stays as it is until it is disposed,
/// while writes continue, unless its version is released: its members then throw <see cref="IndexVersionReleasedException"/>. Used by one
/// thread at a time.
/// </summary>
internal sealed class IndexSnapshot : IDerivedView
{
    private IndexVersion? _entered;
    private IndexContent? _contentInLog;

    private IndexSnapshot(ListedIndex? listed, long expiryTime) => (Listed, ExpiryTime) = (listed, expiryTime);

    /// <summary>Null if no index has the name.</summary>
    public ListedIndex? Listed { get; }

    /// <summary>Null if there is no such index, or if it is <see cref="IsBehind"/>.</summary>
    public IndexContent? Content => _entered is null ? _contentInLog : Parts.Content;

    /// <summary>The table of the documents, if there is <see cref="Content"/>.</summary>
    public KeyTable Table => _entered is null ? Listed!.Index.Table : Parts.Table;

    /// <summary>True if this server cannot answer yet, because the index lacks documents.</summary>
    public bool IsBehind { get; private init; }

    /// <summary>True if a command in the log is <see cref="IsBehind"/> because the index is too large for the servers.</summary>
    public bool IsTooLarge { get; private init; }

    /// <summary>The state of the shard when the index was opened outside the log; otherwise null.</summary>
    public ShardState? Shard { get; private init; }

    /// <summary>Keys and fields whose expiry is at or before this time are gone, although the index may still have them.</summary>
    public long ExpiryTime { get; }

    /// <summary>True if the version has been released to free memory, so that the query must fail.</summary>
    public bool IsReleased => _entered is { Parts: null };

    private VersionParts Parts => _entered!.Parts ?? throw new IndexVersionReleasedException();

    /// <summary>Opens an index outside the log. Like any read, it counts only if the state has not changed meanwhile.</summary>
    public static IndexSnapshot Open(KeyValueState state, ReadOnlySpan<byte> name)
    {
        var isPublished = state.Indexes.Catalog.IsPublished;
        var listed = state.Indexes.Catalog.Find(name);
        var version = listed?.Index.Published is { } published && published.Ownership.TryEnterRead() ? published : null;
        return new IndexSnapshot(listed, state.ExpiryTime)
        {
            IsBehind = listed is null ? !isPublished : version is null,
            Shard = state.Shard,
            _entered = version,
        };
    }

    /// <summary>Opens an index for a command in the log. It is valid until the next write.</summary>
    /// <param name="isCurrent">False if the command must treat the index as being built.</param>
    public static IndexSnapshot InLog(ListedIndex? listed, bool isCurrent, long expiryTime, bool isTooLarge = false) =>
        new(listed, expiryTime)
        {
            _contentInLog = isCurrent ? listed?.Index.Content : null,
            IsBehind = listed is not null && !isCurrent,
            IsTooLarge = isTooLarge,
        };

    /// <summary>Returns a document of the index as it is stored, including what has expired.</summary>
    /// <param name="budget">Holds the memory of the largest cold document outside the log. A query has one at a time.</param>
    /// <exception cref="InsufficientMemoryException">The document is cold, and the budget is exhausted.</exception>
    public CollectionItem Load(ReadOnlySpan<byte> key, WorkBudget? budget = null)
    {
        // The writer keeps a document, or releases the version, before it replaces the document, so the table must be read first.
        var current = Table.FindStored(key, Table.Hash(key), ItemAccess.Copy);
        if (current is ColdItem cold)
        {
            if (_entered is not null && budget?.HoldInTurn(ValueLoad.BytesOf(cold)) == false) throw new InsufficientMemoryException();
            current = Table.Load(cold, ItemAccess.Copy);
        }

        return FindSuperseded(key) ?? (CollectionItem)current!;
    }

    /// <summary>Like <see cref="Load"/>, but returns the stub of a cold document.</summary>
    public Item FindStored(ReadOnlySpan<byte> key)
    {
        var current = Table.FindStored(key, Table.Hash(key), ItemAccess.Copy);
        return FindSuperseded(key) ?? current!;
    }

    public void ThrowIfReleased()
    {
        if (IsReleased) throw new IndexVersionReleasedException();
    }

    public void Dispose()
    {
        _entered?.Ownership.ExitRead();
        _entered = null;
    }

    private CollectionItem? FindSuperseded(ReadOnlySpan<byte> key)
    {
        Volatile.ReadBarrier();
        if (_entered is null || Parts.Superseded is not { IsEmpty: false } superseded) return null;
        return superseded.TryGetValue(key.ToArray(), out var old) ? old.Document : null;
    }
}
