using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>Builds a <see cref="NameTree"/> from unsorted names, about ten times faster than inserting them one by one.</summary>
internal sealed class NameTreeBuilder
{
    /// <summary>The elements in page encoding, in the order in which they were added.</summary>
    private byte[] _elements = new byte[1024];
    private int _length;

    /// <summary>For each element, the hash of its name in the high half and its offset in the low half.</summary>
    private readonly List<ulong> _sortKeys = [];

    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var key = NameTree.KeyOf(name, stackalloc byte[NameTree.StackBufferBytes]);
        var length = Page.LengthOf(key, value);
        if (length > _elements.Length - _length) Array.Resize(ref _elements, checked(Math.Max(2 * _elements.Length, _length + length)));
        Page.Write(_elements.AsSpan(_length), key, value);
        _sortKeys.Add(((ulong)BinaryPrimitives.ReadUInt32BigEndian(key) << 32) | (uint)_length);
        _length += length;
    }

    /// <summary>Builds the tree. Returns false if a name was added twice. No name can be added afterwards.</summary>
    public bool TryComplete(out Tree tree)
    {
        var sortKeys = CollectionsMarshal.AsSpan(_sortKeys);
        sortKeys.Sort();
        for (var start = 0; start < sortKeys.Length;)
        {
            var end = start + 1;
            while (end < sortKeys.Length && sortKeys[end] >> 32 == sortKeys[start] >> 32) end++;
            if (end - start > 1) sortKeys[start..end].Sort((left, right) => KeyAt(left).SequenceCompareTo(KeyAt(right)));
            start = end;
        }

        var builder = new TreeBuilder();
        var isValid = true;
        foreach (var sortKey in sortKeys)
        {
            var (key, value, end) = Page.Read(_elements, (int)(uint)sortKey);
            isValid &= builder.TryAdd(_elements.AsSpan(key..value), _elements.AsSpan(value..end), isOrdered: true);
        }

        tree = builder.Complete();
        return isValid;
    }

    /// <summary>
    /// Returns the sequenced form of a <see cref="NameMap"/>, with the names in the order in which they were added; null if they are too
    /// many or too long. The names must differ.
    /// </summary>
    public Tree? ToSequenced(int sequencedMax)
    {
        if (_sortKeys.Count > sequencedMax) return null;
        var builder = new TreeBuilder();
        for (var rest = (ReadOnlySpan<byte>)_elements.AsSpan(0, _length); Page.TryTake(ref rest, out var key, out var value);)
        {
            if (!NameMap.IsShort(NameTree.In(key), value)) return null;
            NameMap.Append(builder, NameTree.In(key), value);
        }

        return builder.Complete();
    }

    private ReadOnlySpan<byte> KeyAt(ulong sortKey) => Page.KeyAt(_elements, (int)(uint)sortKey);
}
