using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Looks up ids in a tree that has them as its keys. It is fastest if they come in ascending order, and close together.</summary>
internal struct IdCursor(Tree tree)
{
    /// <summary>Stepping to an id that is at most this far ahead is faster than a descent.</summary>
    private const int StepsMax = IndexReader.SeekCost / IndexReader.StepCost;

    private TreeCursor _cursor;

    /// <summary>The value of the id that was found last.</summary>
    public readonly ReadOnlyMemory<byte> Value => _cursor.ValueMemory;

    public bool TryFind(long id)
    {
        var at = _cursor.IsFound ? DocumentId.In(_cursor.Key) : DocumentId.Max;
        if (at <= id && id - at <= StepsMax)
        {
            while (at < id) at = _cursor.MoveNext() ? DocumentId.In(_cursor.Key) : DocumentId.Max;
            return at == id;
        }

        _cursor = tree.Find(DocumentId.Append(stackalloc byte[DocumentId.Bytes], id));
        return _cursor.IsFound;
    }
}
