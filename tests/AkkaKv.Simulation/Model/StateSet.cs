using System.Numerics;
using System.Runtime.InteropServices;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// The visited states as 128-bit fingerprints, numbered in order of discovery, each with its parent. Among a billion states, the
/// probability of a collision is below 10⁻²⁰. A collision would leave one state unexplored.
/// </summary>
internal sealed class StateSet
{
    private const int ChunkBits = 16;
    private const int ChunkSize = 1 << ChunkBits;

    private readonly List<UInt128[]> _fingerprints = [];
    private readonly List<int[]> _parents = [];
    private Cell[] _table = new Cell[1 << 16];

    public int Count { get; private set; }

    /// <summary>The memory in use, excluding the frontier of the search.</summary>
    public long Bytes => (_table.LongLength * 2 * sizeof(int)) + ((long)_parents.Count * ChunkSize * (16 + sizeof(int)));

    public static UInt128 Fingerprint(ReadOnlySpan<byte> state)
    {
        ulong one = 0x9E3779B97F4A7C15, other = 0xC2B2AE3D27D4EB4F;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(state))
        {
            one = BitOperations.RotateLeft((one ^ word) * 0xFF51AFD7ED558CCD, 29);
            other = (BitOperations.RotateLeft(other, 37) + word) * 0x9FB21C651E98DF25;
            other ^= other >> 35;
        }

        return new UInt128(Mix(one), Mix(other));
    }

    public UInt128 this[int id] => _fingerprints[id >> ChunkBits][id & (ChunkSize - 1)];

    public int Parent(int id) => _parents[id >> ChunkBits][id & (ChunkSize - 1)];

    /// <summary>Adds a state unless it is already present.</summary>
    /// <returns>Whether the state is new. Its number is then the previous <see cref="Count"/>.</returns>
    public bool Add(UInt128 fingerprint, int parent)
    {
        var (mask, tag) = (_table.Length - 1, TagOf(fingerprint));
        for (var cell = (int)(ulong)fingerprint & mask; ; cell = (cell + 1) & mask)
        {
            var id = _table[cell].IdPlusOne - 1;
            if (id >= 0 && (_table[cell].Tag != tag || this[id] != fingerprint)) continue;
            if (id >= 0) return false;
            _table[cell] = new Cell(Append(fingerprint, parent) + 1, tag);
            if (_table.Length * 0.7 < Count) Grow();
            return true;
        }
    }

    private int Append(UInt128 fingerprint, int parent)
    {
        if ((Count & (ChunkSize - 1)) == 0)
        {
            _fingerprints.Add(new UInt128[ChunkSize]);
            _parents.Add(new int[ChunkSize]);
        }

        _fingerprints[^1][Count & (ChunkSize - 1)] = fingerprint;
        _parents[^1][Count & (ChunkSize - 1)] = parent;
        return Count++;
    }

    private void Grow()
    {
        var table = new Cell[_table.Length * 2];
        var mask = table.Length - 1;
        for (var id = 0; id < Count; id++)
        {
            var cell = (int)(ulong)this[id] & mask;
            while (table[cell].IdPlusOne != 0) cell = (cell + 1) & mask;
            table[cell] = new Cell(id + 1, TagOf(this[id]));
        }

        _table = table;
    }

    private static int TagOf(UInt128 fingerprint) => (int)(fingerprint >> 64);

    private static ulong Mix(ulong bits)
    {
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }

    /// <summary>An entry of the hash table.</summary>
    /// <param name="IdPlusOne">0 for an empty cell.</param>
    /// <param name="Tag">Part of the fingerprint. It lets a probe pass other states without a cache miss for each.</param>
    private readonly record struct Cell(int IdPlusOne, int Tag);
}
