using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaKv.Lua;

/// <summary>
/// A Lua table. The array part holds the values of keys 1 to n, and the hash part holds all other keys in insertion order; traversal
/// follows that order on every machine. When a table has several borders, the result of <c>#</c> depends on the size of the array part. The
/// array part is therefore sized as in the reference implementation, so that scripts get the same results as in Redis.
/// </summary>
public sealed partial class LuaTable : LuaObject
{
    internal const string ReadOnlyError = "Attempt to modify a readonly table";

    /// <summary>The cost in steps of searching for a border in an array part that is not full.</summary>
    private const int BorderSearchSteps = 5;

    private readonly Meter? _meter;
    private LuaValue[] _array = [];
    private Node[] _nodes = NoNodes;
    private int _nodeCount;
    private bool _isReadOnly;

    internal LuaTable(Meter? meter) => _meter = meter;

    /// <summary>
    /// Creates a table that belongs to no run, for the globals that a host prepares. It is frozen with its environment and shared by all
    /// runs.
    /// </summary>
    public LuaTable()
    {
    }

    /// <summary>Creates a table that is charged to a run, with the given initial capacities.</summary>
    internal LuaTable(Meter meter, int arraySize, int hashSize)
    {
        _meter = meter;
        meter.ChargeMemory(Meter.ObjectBytes);
        if (arraySize > 0) ResizeArray(arraySize);
        if (hashSize > 0) _nodes = NewNodes(hashSize);
    }

    public LuaTable? Metatable { get; internal set; }

    /// <summary>The result of <c>#</c>: a border, which is an index n with a value at n and nil at n + 1.</summary>
    public int Length
    {
        get
        {
            if (_array.Length > 0 && _array[^1].IsNil)
            {
                _meter?.Charge(BorderSearchSteps);
                return SearchBorder(0, _array.Length);
            }

            if (_nodeCount == 0) return _array.Length;

            // The sequence may continue in the hash part: find an absent index by doubling, then search for the border.
            long present = _array.Length;
            var absent = present + 1;
            while (!Get(absent).IsNil)
            {
                _meter?.Surcharge(BorderSearchSteps);
                present = absent;
                absent *= 2;
                if (absent > int.MaxValue) return SearchBorderLinearly();
            }

            return SearchBorder(present, absent);
        }
    }

    public LuaValue this[LuaValue key]
    {
        get => Get(key);
        set => Set(key, value);
    }

    /// <summary>Gets or sets a field by name, for hosts.</summary>
    public LuaValue this[string name]
    {
        get => Get(new LuaString(Encoding.UTF8.GetBytes(name)));
        set => Set(name, value);
    }

    /// <summary>Appends a value to a sequence that starts at index 1.</summary>
    public void Add(in LuaValue value) => Set(new LuaValue(Length + 1.0), value);

    /// <summary>Makes this table and all tables that it contains read-only, so that runs on any thread can share them.</summary>
    /// <param name="lastId">The last id assigned to a shared table; see <see cref="LuaObject"/>.</param>
    internal LuaTable Freeze(ref int lastId)
    {
        if (_isReadOnly) return this;
        MakeReadOnly();
        Id = ++lastId;
        for (var cursor = 0; TryAdvance(ref cursor, out _, out var value);)
        {
            if (value.Object is LuaTable inner) inner.Freeze(ref lastId);
        }

        Metatable?.Freeze(ref lastId);
        return this;
    }

    /// <summary>Makes this table read-only, but not the tables that it contains.</summary>
    internal void MakeReadOnly() => _isReadOnly = true;

    internal bool IsReadOnly => _isReadOnly;

    internal Meter? Owner => _meter;

    internal void CountInto(LiveMemory live)
    {
        var bytes = Meter.ObjectBytes + ((long)_array.Length * Meter.ValueBytes) + ((long)Capacity * NodeBytes);
        live.Add(Capacity > 0 ? bytes + Meter.ArrayBytes : bytes, _array.Length + (2 * _nodeCount));
        live.Visit(Metatable);
        live.Visit(_array.AsSpan());
        foreach (ref readonly var node in _nodes.AsSpan(0, _nodeCount)) live.Visit([node.Key, node.Value]);
    }

    /// <summary>
    /// Makes this table a fresh, writable copy of <paramref name="other"/>. Nothing of its earlier state remains observable.
    /// </summary>
    internal void ResetFrom(LuaTable other)
    {
        (Metatable, _isReadOnly, Id) = (other.Metatable, false, 0);
        _array = [.. other._array];
        _nodeCount = other._nodeCount;
        if (other._nodes.Length == Capacity) other._nodes.CopyTo(_nodes, 0);
        else _nodes = other._nodeCount == 0 ? NoNodes : (Node[])other._nodes.Clone();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal LuaValue Get(long index)
    {
        var array = _array;
        return (ulong)(index - 1) < (ulong)array.Length ? array[index - 1] : GetFromHashPart(index);
    }

    internal LuaValue Get(LuaString key)
    {
        var slot = Find(key);
        return slot == 0 ? default : _nodes[slot - 1].Value;
    }

    internal LuaValue Get(in LuaValue key)
    {
        if (key.Object is LuaString text) return Get(text);
        if (key.IsNumber)
        {
            // The conversion saturates on every CPU, so the comparison fails for keys that are out of range.
            var index = (int)key.Number;
            if (index == key.Number) return Get(index);
        }

        var slot = Find(key);
        return slot == 0 ? default : _nodes[slot - 1].Value;
    }

    internal void Set(in LuaValue key, in LuaValue value)
    {
        if (_isReadOnly) throw new LuaException(ReadOnlyError);
        if (key.IsNumber)
        {
            var index = (int)key.Number;
            if (index == key.Number && (uint)(index - 1) < (uint)_array.Length)
            {
                _array[index - 1] = value;
                return;
            }
        }

        var slot = key.Object is LuaString text ? Find(text) : Find(key);
        if (slot != 0) _nodes[slot - 1].Value = value;
        else if (!value.IsNil) Insert(key, value);
    }

    /// <summary>Stores a value if its key is within the array part and the table is writable.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TrySetInArray(double key, in LuaValue value)
    {
        var index = (int)key;
        var array = _array;
        if (index != key || (uint)(index - 1) >= (uint)array.Length || _isReadOnly) return false;
        array[index - 1] = value;
        return true;
    }

    /// <summary>Grows the array part to hold indexes 1 to <paramref name="count"/>.</summary>
    internal void EnsureArray(int count)
    {
        if (count > _array.Length) ResizeArray(count);
    }

    /// <summary>Gets the entry after a key in traversal order, or the first entry for nil. Returns false at the end.</summary>
    public bool TryNext(in LuaValue key, out LuaValue nextKey, out LuaValue value)
    {
        var cursor = CursorAfter(key, -1);
        return TryAdvance(ref cursor, out nextKey, out value);
    }

    /// <summary>
    /// Gets the next entry by cursor instead of by key. The cursor starts at 0. No keys may be added during the traversal.
    /// </summary>
    internal bool TryAdvance(ref int cursor, out LuaValue key, out LuaValue value)
    {
        var begin = cursor;
        for (; cursor < _array.Length; cursor++)
        {
            if (_array[cursor].IsNil) continue;
            ChargeSkipped(cursor - begin);
            value = _array[cursor++];
            key = new LuaValue((double)cursor);
            return true;
        }

        for (; cursor < _array.Length + _nodeCount; cursor++)
        {
            ref var node = ref _nodes[cursor - _array.Length];
            if (node.Value.IsNil) continue;
            ChargeSkipped(cursor - begin);
            cursor++;
            (key, value) = (node.Key, node.Value);
            return true;
        }

        ChargeSkipped(cursor - begin);
        key = value = default;
        return false;
    }

    /// <summary>Returns the cursor after a key, for <see cref="TryAdvance"/>.</summary>
    /// <param name="key">A key of the table, or nil for the start.</param>
    /// <param name="hint">The cursor from the previous step. It is verified, because the key may have moved if the table has grown.</param>
    internal int CursorAfter(in LuaValue key, int hint)
    {
        if (key.IsNil) return 0;
        if (key.IsNumber && (int)key.Number is var index && index == key.Number && (uint)(index - 1) < (uint)_array.Length) return index;
        var node = hint - _array.Length - 1;
        if ((uint)node < (uint)_nodeCount && IsSame(_nodes[node].Key, key)) return hint;
        var slot = key.Object is LuaString text ? Find(text) : Find(key);
        return slot != 0 ? _array.Length + slot : throw new LuaException("invalid key to 'next'");
    }

    /// <summary>
    /// Charges for skipped empty slots, since a table that is emptied from the front makes each traversal skip them again.
    /// </summary>
    private void ChargeSkipped(int count)
    {
        if (count > 8) _meter?.Charge(count / 8);
    }

    private LuaValue GetFromHashPart(long index)
    {
        if (_nodeCount == 0) return default;
        var slot = Find(new LuaValue((double)index));
        return slot == 0 ? default : _nodes[slot - 1].Value;
    }

    private int SearchBorder(long present, long absent)
    {
        while (absent - present > 1)
        {
            var middle = (present + absent) / 2;
            if (Get(middle).IsNil) absent = middle;
            else present = middle;
        }

        return (int)present;
    }

    /// <summary>
    /// Finds a border by linear search, charging for each step. This is the fallback for tables built to defeat the doubling search.
    /// </summary>
    private int SearchBorderLinearly()
    {
        var count = 0;
        for (; !Get(count + 1L).IsNil; count++) _meter?.Charge(1);
        return count;
    }
}
