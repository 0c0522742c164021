namespace AkkaKv.Core.State;

/// <summary>
/// Visits the blocks of a state in a scattered order, so that a few of them are a fair sample. While their number stays the same, each is
/// visited once in a round.
/// </summary>
/// <param name="bytesMin">Smaller records are left out. Most stubs are among them.</param>
internal sealed class BlockSampler(KeyValueState state, int bytesMin)
{
    /// <summary>A prime above any number of blocks.</summary>
    private const long Stride = 1_099_511_628_211;

    private readonly List<(KeyTable Table, int Class)> _classes = [];

    /// <summary>For each of the classes, the number of blocks before it.</summary>
    private readonly List<long> _starts = [];
    private long _position;

    /// <summary>Passes up to this many different blocks, which may be free, to an action. Returns the number of all blocks.</summary>
    public long Sample(int count, Action<KeyTable, BlockAddress> visit)
    {
        var total = 0L;
        foreach (var (_, table) in state.Tables)
        {
            for (var number = BlockAddress.ObjectClass; number < SizeClass.Count; number++)
            {
                var isTooSmall = number != BlockAddress.ObjectClass && SizeClass.BytesOf(number) < bytesMin;
                if (isTooSmall || table.Heap.CountOf(number) == 0) continue;
                _classes.Add((table, number));
                _starts.Add(total);
                total += table.Heap.CountOf(number);
            }
        }

        for (var i = 0; i < Math.Min(count, total); i++)
        {
            _position = (_position + Stride) % total;
            var found = _starts.BinarySearch(_position);
            if (found < 0) found = ~found - 1;
            visit(_classes[found].Table, new BlockAddress(_classes[found].Class, (int)(_position - _starts[found])));
        }

        _classes.Clear();
        _starts.Clear();
        return total;
    }
}
