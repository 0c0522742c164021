using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Builds the trees of one stored collection after another. A method that returns a string returns a fault, or null.</summary>
internal sealed class CollectionBuilder
{
    private const string ElementIsOutOfOrder = "an element is out of order";

    private TreeBuilder? _elements;
    private TreeBuilder? _auxiliary;

    public CollectionHeader Header { get; set; }

    public long BytesOf(bool isAuxiliary) => TreeOf(isAuxiliary).Bytes;

    public string? Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary) =>
        TreeOf(isAuxiliary).TryAdd(key, value, isOrdered: !Header.Type.IsPositional) ? null : ElementIsOutOfOrder;

    public string? AddPage(byte[] page, bool isAuxiliary) =>
        TreeOf(isAuxiliary).TryAddPage(page, isOrdered: !Header.Type.IsPositional) ? null : ElementIsOutOfOrder;

    /// <inheritdoc cref="DataTypes.CollectionType.TryRestoreIndex"/>
    public bool TryComplete(bool buildsIndex, out Tree elements, out ICollectionIndex? index)
    {
        elements = _elements?.Complete() ?? default;
        var auxiliary = _auxiliary?.Complete() ?? default;
        Clear();
        return Header.Type.TryRestoreIndex(elements, auxiliary, buildsIndex, out index);
    }

    public void Clear() => (_elements, _auxiliary) = (null, null);

    private TreeBuilder TreeOf(bool isAuxiliary) => isAuxiliary ? _auxiliary ??= new TreeBuilder() : _elements ??= new TreeBuilder();
}
