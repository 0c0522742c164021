using System.Numerics;

namespace AkkaKv.Lua;

/// <summary>The hash part: nodes in insertion order, chained by hash.</summary>
public sealed partial class LuaTable
{
    /// <summary>The number of chain links that a lookup follows for free. Hashes are predictable, so longer chains are charged.</summary>
    private const int FreeChainLinks = 8;

    /// <summary>Strings up to this length are compared free of charge.</summary>
    private const int ShortStringLength = 64;

    private static readonly Node[] NoNodes = new Node[1];

    /// <summary>
    /// A key and its value. A nil value marks a removed key, which stays because a traversal may still be positioned on it.
    /// </summary>
    private struct Node
    {
        public LuaValue Key;
        public LuaValue Value;

        /// <summary>The one-based index of the next node in the chain, or 0.</summary>
        public int Next;

        /// <summary>The first node of the bucket that has this node's index. It is stored here to avoid a separate bucket array.</summary>
        public int BucketHead;
    }

    private int Capacity => ReferenceEquals(_nodes, NoNodes) ? 0 : _nodes.Length;

    /// <summary>Returns the one-based index of a key's node, or 0 if the key is absent.</summary>
    private int Find(LuaString key)
    {
        if (key.IsHashUnpaid)
        {
            if (_meter is null) return FindWithoutHash(key);
            _meter.SurchargeScan(key.Length);
            key.IsHashUnpaid = false;
        }

        var nodes = _nodes;
        var hash = key.Hash;
        var steps = 0;
        for (var slot = nodes[hash & (nodes.Length - 1)].BucketHead; slot != 0; slot = nodes[slot - 1].Next)
        {
            var other = nodes[slot - 1].Key.Object;
            if (ReferenceEquals(other, key)) return slot;
            if (other is LuaString text && text.Hash == hash && text.Length == key.Length)
            {
                if (key.Length > ShortStringLength) _meter?.ChargeScan(key.Length);
                if (text.Span.SequenceEqual(key.Span)) return slot;
            }

            if (++steps > FreeChainLinks) _meter?.Charge(1);
        }

        return 0;
    }

    /// <summary>A table that runs share has no meter to charge for a hash. Its keys are few and short.</summary>
    private int FindWithoutHash(LuaString key)
    {
        for (var i = 0; i < _nodeCount; i++)
        {
            if (key.Equals(_nodes[i].Key.Object as LuaString)) return i + 1;
        }

        return 0;
    }

    private int Find(in LuaValue key)
    {
        var nodes = _nodes;
        var steps = 0;
        for (var slot = nodes[HashOf(key) & (nodes.Length - 1)].BucketHead; slot != 0; slot = nodes[slot - 1].Next)
        {
            ref var other = ref nodes[slot - 1].Key;
            if (IsSame(other, key)) return slot;
            if (++steps > FreeChainLinks) _meter?.Charge(1);
        }

        return 0;
    }

    /// <summary>Whether two values are the same number or the same object. Equal strings may be different objects.</summary>
    private static bool IsSame(in LuaValue left, in LuaValue right) =>
        ReferenceEquals(left.Object, right.Object) && (!left.IsNumber || left.Number == right.Number);

    private int HashOf(in LuaValue key)
    {
        if (key.Object is LuaString text) return text.Hash;
        var bits = key.Object switch
        {
            LuaObject instance => (ulong)instance.EnsureId(_meter),
            _ when key.IsNumber => BitConverter.DoubleToUInt64Bits(key.Number + 0.0), // Negative zero is the same key as zero.
            _ => key.IsTrue ? 1UL : 2UL,
        };
        return (int)(unchecked((bits ^ (bits >> 32)) * 0x9E3779B97F4A7C15) >> 33);
    }

    private void Insert(in LuaValue key, in LuaValue value)
    {
        if (key.IsNil) throw new LuaException("table index is nil");
        if (key.IsNumber && double.IsNaN(key.Number)) throw new LuaException("table index is NaN");
        if (_nodeCount == Capacity)
        {
            Rehash(key);
            if (TrySetInArray(key.IsNumber ? key.Number : 0, value)) return;
        }

        Append(key, value);
    }

    private void Append(in LuaValue key, in LuaValue value)
    {
        ref var first = ref _nodes[HashOf(key) & (_nodes.Length - 1)].BucketHead;
        ref var node = ref _nodes[_nodeCount++];
        node.Key = key.IsNumber ? new LuaValue(key.Number + 0.0) : key;
        node.Value = value;
        node.Next = first;
        first = _nodeCount;
    }

    /// <summary>
    /// Resizes the table for one more key. The array part gets the largest power-of-two size that would be more than half full, and the
    /// hash part gets the remaining keys.
    /// </summary>
    private void Rehash(in LuaValue newKey)
    {
        _meter?.Charge((_array.Length / 4) + _nodeCount);
        Span<int> counts = stackalloc int[32]; // counts[i] is the number of integer keys in (2^(i-1), 2^i].
        counts.Clear();
        var live = 1;
        var integerKeys = CountIntegerKey(newKey, counts);
        for (var i = 0; i < _array.Length; i++)
        {
            if (_array[i].IsNil) continue;
            counts[BitOperations.Log2((uint)i) + (i == 0 ? 0 : 1)]++;
            integerKeys++;
        }

        for (var i = 0; i < _nodeCount; i++)
        {
            if (_nodes[i].Value.IsNil) continue;
            live++;
            integerKeys += CountIntegerKey(_nodes[i].Key, counts);
        }

        var inArray = 0;
        var size = 0;
        for (int i = 0, sum = 0; i < 31 && (1 << i) / 2 < integerKeys; i++)
        {
            sum += counts[i];
            if (sum > (1 << i) / 2) (size, inArray) = (1 << i, sum);
        }

        Resize(size, inArray, live);
    }

    private void Resize(int size, int inArray, int live)
    {
        var wasInArray = 0;
        foreach (ref var value in _array.AsSpan()) wasInArray += value.IsNil ? 0 : 1;
        var old = _nodes.AsSpan(0, _nodeCount);
        var hadRemoved = live <= _nodeCount;
        var hashSize = live + wasInArray - inArray;
        // Without this slack, a full table whose keys come and go would rehash on every insertion.
        if (hadRemoved) hashSize += hashSize / 4;

        var evicted = _array.AsSpan(Math.Min(size, _array.Length)).ToArray();
        var evictedOffset = _array.Length - evicted.Length;
        var oldCapacity = Capacity;
        ResizeArray(size);
        if (_meter is not null) _meter.BytesLeft += (long)oldCapacity * NodeBytes;
        _nodes = hashSize > 0 ? NewNodes(hashSize) : NoNodes;
        _nodeCount = 0;
        for (var i = 0; i < evicted.Length; i++)
        {
            if (!evicted[i].IsNil) Append(new LuaValue(evictedOffset + i + 1.0), evicted[i]);
        }

        foreach (ref var node in old)
        {
            if (!node.Value.IsNil && !TrySetInArray(node.Key.IsNumber ? node.Key.Number : 0, node.Value)) Append(node.Key, node.Value);
        }
    }

    private const int NodeBytes = 40;

    private Node[] NewNodes(int count)
    {
        var capacity = (int)BitOperations.RoundUpToPowerOf2((uint)count);
        _meter?.ChargeMemory(Meter.ArrayBytes + ((long)capacity * NodeBytes));
        return new Node[capacity];
    }

    private void ResizeArray(int size)
    {
        if (size == _array.Length) return;
        if (_meter is not null)
        {
            _meter.BytesLeft += (long)_array.Length * Meter.ValueBytes;
            _meter.ChargeMemory((long)size * Meter.ValueBytes);
        }

        Array.Resize(ref _array, size);
    }

    /// <summary>Counts a key that is a candidate for the array part. Returns 1 if it is one, otherwise 0.</summary>
    private static int CountIntegerKey(in LuaValue key, Span<int> counts)
    {
        if (!key.IsNumber) return 0;
        var index = (int)key.Number;
        if (index != key.Number || index < 1 || index > 1 << 30) return 0;
        counts[index == 1 ? 0 : BitOperations.Log2((uint)(index - 1)) + 1]++;
        return 1;
    }
}
