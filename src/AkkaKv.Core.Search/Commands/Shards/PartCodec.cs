using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Encodes a shard's part of a result as varints, doubles, and strings with their lengths. It charges for what it holds.</summary>
internal sealed class PartWriter(WorkBudget budget)
{
    /// <summary>A part travels in one frame of a link.</summary>
    public const int BytesMax = Limits.ValueBytesMax;

    /// <summary>A byte is in the buffer, in the room to which that has grown, and in the reply.</summary>
    private const int Copies = 3;

    private readonly ArrayBufferWriter<byte> _part = new();
    private readonly ArrayBufferWriter<byte> _row = new();

    public WorkBudget Budget => budget;

    /// <inheritdoc cref="Core.Search.IndexReader.Slots"/>
    public SlotSet? Slots { get; init; }

    /// <summary>The level and the dialect that the asking server has chosen.</summary>
    public QueryContext Context { get; init; } = QueryContext.Default;

    /// <summary>True once the part would have exceeded <see cref="BytesMax"/>. It is then incomplete.</summary>
    public bool IsTooLong { get; private set; }

    public ReadOnlySpan<byte> Written => _part.WrittenSpan;

    /// <param name="number">Not negative.</param>
    public void Add(long number)
    {
        if (TryReserve(Varint.LengthOf((ulong)number))) _part.WriteVarint(number);
    }

    public void Add(bool isTrue) => Add(isTrue ? 1 : 0);

    public void Add(double number)
    {
        if (TryReserve(sizeof(double))) Write(_part, number);
    }

    public void Add(ReadOnlySpan<byte> text)
    {
        if (TryReserve((long)Varint.LengthOf((ulong)text.Length) + text.Length)) _part.WriteCounted(text);
    }

    /// <summary>Adds another part as one string.</summary>
    public void Add(PartWriter inner)
    {
        IsTooLong |= inner.IsTooLong;
        Add(inner.Written);
    }

    public void AddOptional(ReadOnlyMemory<byte>? text)
    {
        Add(text is not null);
        if (text is { } present) Add(present.Span);
    }

    /// <summary>Adds values as one string, so that a reader can skip them.</summary>
    public void AddRow(ReadOnlySpan<Value> values)
    {
        var size = Value.SizeOf(values);
        IsTooLong |= size > Copies * (long)BytesMax;
        if (IsTooLong || !budget.Compare(size)) return;
        _row.ResetWrittenCount();
        Write(values);
        Add(_row.WrittenSpan);
    }

    private static void Write(ArrayBufferWriter<byte> output, double number)
    {
        BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(sizeof(double)), number);
        output.Advance(sizeof(double));
    }

    private void Write(ReadOnlySpan<Value> values)
    {
        foreach (ref readonly var value in values)
        {
            _row.WriteVarint((2 * (long)value.Kind) + (value.Shown is null ? 0 : 1));
            if (value.Shown is { } shown) _row.WriteCounted(shown);
            if (value.Kind == ValueKind.Number) Write(_row, value.Number);
            if (value.Kind == ValueKind.Text) _row.WriteCounted(value.Text);
            if (value.Kind < ValueKind.List) continue;
            _row.WriteVarint(value.Items.Length);
            Write(value.Items);
        }
    }

    private bool TryReserve(long bytes)
    {
        IsTooLong |= _part.WrittenCount + bytes > BytesMax;
        return !IsTooLong && budget.Allocate(Copies * bytes);
    }
}

/// <summary>Decodes what a <see cref="PartWriter"/> has encoded. After malformed bytes, it returns zeros and empty strings.</summary>
internal sealed class PartReader(int shard, ReadOnlyMemory<byte> part)
{
    /// <summary>More than the steps of an aggregation can nest lists.</summary>
    private const int DepthMax = 1024;

    public int Shard => shard;

    public bool IsMalformed { get; private set; }

    /// <summary>The bytes that have not been taken.</summary>
    public ReadOnlyMemory<byte> Rest { get; private set; } = part;

    public static string MalformedError(int shard) => $"ERR shard {shard} has sent a malformed part of the result";

    /// <summary>Returns the error if one of the parts has turned out to be malformed; otherwise null.</summary>
    public static string? FindMalformed(List<PartReader> parts) =>
        parts.Find(static part => part.IsMalformed) is { } bad ? MalformedError(bad.Shard) : null;

    public long TakeInteger(long max = long.MaxValue / ShardDirectory.ShardsMax)
    {
        var rest = Rest.Span;
        IsMalformed |= !Varint.TryRead(ref rest, out var number) || number > (ulong)max;
        Rest = IsMalformed ? default : Rest[^rest.Length..];
        return IsMalformed ? 0 : (long)number;
    }

    /// <summary>Takes the number of the elements that follow, each of which has at least one byte.</summary>
    public int TakeCount() => (int)TakeInteger(Rest.Length);

    public bool TakeBoolean() => TakeInteger(1) == 1;

    public double TakeDouble() =>
        Take(sizeof(double)) is { IsEmpty: false } bytes ? BinaryPrimitives.ReadDoubleLittleEndian(bytes.Span) : 0;

    public ReadOnlyMemory<byte> TakeText() => Take(TakeCount());

    public ReadOnlyMemory<byte>? TakeOptional() => TakeBoolean() ? TakeText() : default(ReadOnlyMemory<byte>?);

    /// <summary>Decodes a string of <see cref="PartWriter.AddRow"/>. The part must have been read to its end.</summary>
    public void ReadRow(ReadOnlyMemory<byte> encoded, Span<Value> row, WorkBudget budget)
    {
        Rest = encoded;
        if (budget.Visit(row.Length) && budget.Allocate(encoded.Length)) TakeValues(row, depth: 0, budget);
    }

    private void TakeValues(Span<Value> values, int depth, WorkBudget budget)
    {
        IsMalformed |= depth > DepthMax;
        foreach (ref var value in values)
        {
            var (kind, hasShown) = Math.DivRem(TakeInteger((2 * (long)ValueKind.Map) + 1), 2);
            var shown = hasShown == 1 ? TakeText().ToArray() : null;
            value = TakeValue((ValueKind)kind, depth, budget) with { Shown = shown };
        }
    }

    private Value TakeValue(ValueKind kind, int depth, WorkBudget budget)
    {
        if (kind <= ValueKind.Null) return kind == ValueKind.Null ? Value.Null : default;
        if (kind == ValueKind.Number) return Value.Of(TakeDouble());
        if (kind == ValueKind.Text) return Value.Of(TakeText().ToArray());

        // As for the fields of a document, a step that keeps a map pays for its memory.
        var count = TakeCount();
        var isAffordable = budget.Visit(count) && (kind == ValueKind.Map || budget.Allocate((long)Value.ItemBytes * count));
        var items = new Value[isAffordable ? count : 0];
        TakeValues(items, depth + 1, budget);
        for (var i = 0; kind == ValueKind.Map && i < items.Length; i += 2)
            IsMalformed |= items[i].Kind != ValueKind.Text || i + 1 == items.Length;
        return IsMalformed ? default : Value.Of(kind, items);
    }

    private ReadOnlyMemory<byte> Take(int length)
    {
        IsMalformed |= length > Rest.Length;
        (var taken, Rest) = IsMalformed ? default : (Rest[..length], Rest[length..]);
        return taken;
    }
}
