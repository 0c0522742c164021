using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>The documents of one index's keys in the reference state, after each entry that changed them or the definition.</summary>
internal sealed class SearchHistory(SearchSchema schema)
{
    private readonly List<Version> _versions = [new(LogIndex.Zero, HasVector: null, [])];

    public LogIndex LastChange => _versions[^1].Index;

    /// <summary>Scans the reference state after an entry.</summary>
    public void Record(KeyValueState state)
    {
        var documents = new Dictionary<string, Document>();
        foreach (var key in SearchSchema.Covered)
        {
            if (state.Peek(Encoding.ASCII.GetBytes(key)) is { } item && item.Type == (schema.IsJson ? ItemType.Json : ItemType.Hash))
                documents[key] = Document.Of(ModuleRegister.Read(item, string.Join(' ', schema.Read("_"))))!;
        }

        var definition = state.Indexes.Catalog.Find(Encoding.ASCII.GetBytes(schema.Name))?.Index.Definition;
        bool? hasVector = definition is null ? null : definition.FindField("vector"u8) is not null;
        if (hasVector != _versions[^1].HasVector || !ContentsOf(documents).SequenceEqual(ContentsOf(_versions[^1].Documents)))
            _versions.Add(new Version(state.AppliedIndex, hasVector, documents));
    }

    public bool ChangesBetween(LogIndex index, LogIndex later) => At(index).Index < At(later).Index;

    /// <summary>Checks the reply of a query that began at an index, and returns the number of documents in it.</summary>
    public int Check(SearchQuery query, RespValue reply, LogIndex index)
    {
        var (_, hasVector, documents) = At(index);
        if (hasVector == true || (hasVector == false && !query.IsNearest)) return query.Check(reply, documents, $"at {index}");
        return (hasVector is null ? SearchQuery.IsNoIndex(reply) : SearchQuery.IsNoVector(reply))
            ? 0
            : throw new SafetyViolationException($"R34: wrong definition at {index}: {query} replied {reply}");
    }

    /// <summary>Returns the documents at an index; null unless the search index then has its vector field.</summary>
    public Dictionary<string, Document>? WithVectorsAt(LogIndex index) => At(index) is { HasVector: true } found ? found.Documents : null;

    private static IEnumerable<(string, string)> ContentsOf(Dictionary<string, Document> documents) =>
        documents.Select(static one => (one.Key, one.Value.Content));

    private Version At(LogIndex index) => _versions.FindLast(version => version.Index <= index)!;

    /// <param name="HasVector">Null if the index does not exist.</param>
    private sealed record Version(LogIndex Index, bool? HasVector, Dictionary<string, Document> Documents);
}
