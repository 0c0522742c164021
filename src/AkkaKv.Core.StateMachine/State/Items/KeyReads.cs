using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>
/// Records reads in the <see cref="Usage"/> of their keys, and exchanges a sample of them with the other servers as hints (rule R23). A
/// hint is a database number (u8) and a key's hash (u32). Races lose or repeat a hint, which affects only the choice of keys to evict.
/// </summary>
internal sealed class KeyReads(KeyValueState state)
{
    /// <summary>The most hints between two calls of <see cref="TakeHints"/>. Applying this many takes about a millisecond.</summary>
    public const int HintsMax = 8192;

    private const int HintBytes = 1 + sizeof(uint);
    private const ulong GoldenRatio = 0x9E3779B97F4A7C15;

    /// <summary>A uniform sample of the recorded reads; null while no hints are collected.</summary>
    private long[]? _hints;

    /// <summary>The number of reads that the sample stands for.</summary>
    private int _offered;

    /// <summary>Records a read. May be called from any thread.</summary>
    /// <param name="item">The item that was read, which may be a pinned copy.</param>
    /// <param name="clock">The current <see cref="KeyValueState.UsageClock"/>.</param>
    /// <param name="random">A random number.</param>
    public void Record(Item item, int database, uint clock, ulong random)
    {
        // Most reads of a busy key end here, so it causes about one hint per tick of the clock.
        var usage = item.Usage.AfterAccess(clock, random);
        if (usage == item.Usage) return;
        if (state.TableOf(database) is not { } table) return;
        table.Heap.SetUsage(table.Heap.IsHomeOf(item) ? item.Location.Address : table.FindByHash(item.Hash), usage);
        if (_hints is not { } hints) return;

        // Reservoir sampling. Dropping the reads that come last would always drop the same keys of a client that reads in a fixed order.
        var offered = (uint)Interlocked.Increment(ref _offered);
        var position = offered <= HintsMax ? offered - 1 : (((random ^ item.Hash) * GoldenRatio) >> 32) % offered;
        if (position < HintsMax) hints[position] = ((long)database << 32) | (long)item.Hash;
    }

    /// <summary>Returns the hints that were collected since the last call.</summary>
    /// <param name="continues">Whether to collect hints from now on.</param>
    public byte[] TakeHints(bool continues)
    {
        var count = (int)Math.Min((uint)Interlocked.Exchange(ref _offered, 0), HintsMax);
        _hints = continues ? _hints ?? new long[HintsMax] : null;
        if (_hints is null || count == 0) return [];
        var encoded = new byte[count * HintBytes];
        for (var i = 0; i < count; i++)
        {
            var hint = _hints[i];
            encoded[i * HintBytes] = (byte)(hint >> 32);
            BinaryPrimitives.WriteUInt32LittleEndian(encoded.AsSpan((i * HintBytes) + 1), (uint)hint);
        }

        return encoded;
    }

    /// <summary>Counts each of another server's hints as one access. Hints that name no key are ignored.</summary>
    /// <param name="seed">A number that differs between calls.</param>
    public void Apply(ReadOnlySpan<byte> hints, ulong seed)
    {
        var clock = state.UsageClock;
        for (; hints.Length >= HintBytes; hints = hints[HintBytes..])
        {
            var hash = BinaryPrimitives.ReadUInt32LittleEndian(hints[1..]);
            if (hints[0] >= Limits.DatabasesMax || state.TableOf(hints[0]) is not { } table) continue;
            var address = table.FindByHash(hash);
            if (address == default) continue;
            seed = (seed + hash) * GoldenRatio;
            table.Heap.SetUsage(address, table.Heap.UsageAt(address).AfterAccess(clock, seed >> 32));
        }
    }
}
