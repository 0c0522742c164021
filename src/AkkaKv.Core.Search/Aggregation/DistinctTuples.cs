using System.Buffers;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>Numbers the different tuples of values in the order in which they first appear.</summary>
internal sealed class DistinctTuples(PipelineRun run)
{
    private const int LookupCost = 6;
    private const int EntryBytes = 64;

    private readonly Dictionary<byte[], int>.AlternateLookup<ReadOnlySpan<byte>> _numbers = run.Comparer.NewMap<int>();
    private readonly ArrayBufferWriter<byte> _key = new();

    /// <summary>The largest tuple so far, for which the buffer has been charged.</summary>
    private long _sizeMax;

    /// <summary>Returns true if the tuple is new. If the budget is exhausted, the number is void.</summary>
    public bool TryAdd(ReadOnlySpan<Value> tuple, out int number)
    {
        var (size, budget) = (Value.SizeOf(tuple), run.Budget);
        number = 0;
        if (!budget.Visit(LookupCost) || !budget.Compare(4 * size) || !budget.Allocate(Math.Max(0, size - _sizeMax))) return false;
        _sizeMax = Math.Max(size, _sizeMax);
        _key.ResetWrittenCount();
        Write(tuple);
        if (_numbers.TryGetValue(_key.WrittenSpan, out number)) return false;
        number = _numbers.Dictionary.Count;
        return budget.Visit(2 * LookupCost) && budget.Allocate(EntryBytes + _key.WrittenCount) && _numbers.TryAdd(_key.WrittenSpan, number);
    }

    /// <summary>Two tuples have the same bytes if <see cref="Value.Compare"/> finds them equal.</summary>
    private void Write(ReadOnlySpan<Value> values)
    {
        _key.WriteVarint(values.Length);
        foreach (ref readonly var value in values)
        {
            _key.WriteVarint(value.IsNull ? 0 : (int)value.Kind);
            if (value.Kind == ValueKind.Text) _key.WriteCounted(value.Text);
            else if (value.Kind >= ValueKind.List) Write(value.Items);
            else if (BitConverter.TryWriteBytes(_key.GetSpan(sizeof(double)), Normalize(value.Number))) _key.Advance(sizeof(double));
        }
    }

    /// <summary>Zero has two signs, and NaN has many bit patterns.</summary>
    private static double Normalize(double number) => double.IsNaN(number) ? double.NaN : number == 0 ? 0 : number;
}
