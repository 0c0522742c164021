using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>A tree of vectors that should have a graph: an HNSW field of an index, or a collection.</summary>
/// <param name="Identity">An object that stays the same while the tree exists, and holds no vectors.</param>
/// <param name="Tree">A version that never changes; null while the tree is being written.</param>
internal sealed record GraphSource(object Identity, IVectorSpace Space, Tree? Tree)
{
    public int Database { get; private init; }

    /// <summary>About the size of the current tree, even while it is being written.</summary>
    public long Bytes { get; private init; }

    /// <summary>The key of a collection; null for an index.</summary>
    public byte[]? Key => Identity as byte[];

    /// <summary>The type of the collection or of the documents.</summary>
    private ItemType Type { get; init; }

    private IReadOnlyList<byte[]> Prefixes { get; init; } = [];

    private byte[]? HashField { get; init; }

    /// <summary>Returns the sources of a state. For any thread: the result is only a hint, so it needs no validation.</summary>
    public static IEnumerable<GraphSource> AllOf(KeyValueState state)
    {
        foreach (var (_, index, _) in state.Indexes.Catalog.All)
        {
            foreach (var field in index.IsBuilt ? index.Definition.Fields : [])
                if (field.Vector?.Algorithm == VectorAlgorithm.Hnsw) yield return Of(index, field);
        }

        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            foreach (var key in state.TableOf(database)?.CacheableKeys.All ?? Enumerable.Empty<byte[]>())
            {
                if (state.Peek(key, database, ItemAccess.View) is not CollectionItem { Index: IVectorCollection vectors } item) continue;
                Tree? tree = item.Ownership.TryPin() ? item.Elements : null;
                yield return new(key, vectors.Space, tree) { Database = database, Type = item.Type, Bytes = item.Elements.Bytes };
            }
        }
    }

    /// <summary>Returns true if a valid command is one of those that load vectors, and names a key of the tree. A script is none.</summary>
    public bool MayGrowBy(CommandSpec command, RequestArguments arguments, int database)
    {
        if (database != Database || !command.Is(CommandFlags.DenyOutOfMemory)) return false;
        if (DataTypeTable.FindGroup(command.Group)?.Type.Code != Type) return false;
        var key = arguments[command.Keys.FirstIn(arguments)];
        if (Key is not null) return key.SequenceEqual(Key);

        var (isCovered, namesField) = (false, HashField is null);
        foreach (var prefix in Prefixes) isCovered |= key.StartsWith(prefix);
        for (var i = 2; i < arguments.Count && !namesField; i++) namesField = arguments[i].SequenceEqual(HashField);
        return isCovered && namesField;
    }

    private static GraphSource Of(LiveIndex index, IndexField field) => new(field, field.Vector!, index.Published?.Parts?.Content[field])
    {
        Type = index.Definition.KeyType,
        Bytes = index.Content[field].Bytes,
        Prefixes = index.Definition.Prefixes,
        HashField = field.Path.Json is null ? field.Path.Text : null,
    };
}
