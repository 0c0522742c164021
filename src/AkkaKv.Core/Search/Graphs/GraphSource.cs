using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>A tree of vectors that should have a graph: an HNSW field of an index, or a collection.</summary>
/// <param name="Identity">An object that stays the same while the tree exists, and holds no vectors.</param>
/// <param name="Tree">A version that never changes; null while the tree is being written.</param>
internal sealed record GraphSource(object Identity, IVectorSpace Space, Tree? Tree)
{
    public int Database { get; private init; }

    /// <summary>The key of a collection; null for an index.</summary>
    public byte[]? Key => Identity as byte[];

    private IReadOnlyList<byte[]> Prefixes { get; init; } = [];

    /// <summary>Returns the sources of a state. For any thread: the result is only a hint, so it needs no validation.</summary>
    public static IEnumerable<GraphSource> AllOf(KeyValueState state)
    {
        foreach (var (_, index, _) in state.Indexes.Catalog.All)
        {
            foreach (var field in index.IsBuilt ? index.Definition.Fields : [])
            {
                if (field.Vector is { Algorithm: VectorAlgorithm.Hnsw } space)
                    yield return new GraphSource(field, space, index.Published?.Content[field]) { Prefixes = index.Definition.Prefixes };
            }
        }

        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            foreach (var key in state.TableOf(database)?.VectorKeys.All ?? Enumerable.Empty<byte[]>())
            {
                if (state.Peek(key, database) is not CollectionItem { Index: IVectorCollection vectors } item) continue;
                yield return new GraphSource(key, vectors.Space, item.Ownership.TryPin() ? item.Elements : null) { Database = database };
            }
        }
    }

    /// <summary>Returns true if a write to a key may add vectors to the tree.</summary>
    public bool Covers(int database, ReadOnlySpan<byte> key)
    {
        if (database != Database) return false;
        foreach (var prefix in Prefixes)
            if (key.StartsWith(prefix)) return true;
        return Key is not null && key.SequenceEqual(Key);
    }
}
