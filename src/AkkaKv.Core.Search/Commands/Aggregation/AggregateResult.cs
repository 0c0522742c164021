using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The rows of an aggregation, as RESP3 maps in one array. It is immutable, and refers to no document.</summary>
internal sealed class AggregateResult
{
    /// <summary>What a reply adds to each row.</summary>
    private const int RowBytes = 64;

    /// <summary>A row is in the buffer, in the result, and in the reply.</summary>
    private const int Copies = 3;

    private readonly byte[] _rows;

    /// <summary>The offset of each row, and of the end.</summary>
    private readonly int[] _offsets;
    private readonly long _total;

    private AggregateResult(byte[] rows, int[] offsets, long total) => (_rows, _offsets, _total) = (rows, offsets, total);

    public int Count => _offsets.Length - 1;

    public long MemoryBytes => _rows.Length + ((long)sizeof(int) * _offsets.Length);

    private bool IsExpanded { get; init; }

    /// <summary>Runs a pipeline to its end.</summary>
    public static AggregateResult Of(IEnumerable<Value[]> rows, Columns columns, PipelineRun run, bool isExpanded = false)
    {
        using var buffer = new ReplyWriter { IsResp3 = true };
        List<int> offsets = [0];
        foreach (var row in rows)
        {
            var pairs = columns.PairsOf(row);
            if (!run.Budget.Allocate(RowBytes + (Copies * Value.SizeOf(pairs)))) break;
            Write(buffer, pairs, isMap: true, isExpanded, run.Budget);
            offsets.Add(buffer.Length);
        }

        return run.IsStopped ? new([], [0], 0) : new(buffer.Written.ToArray(), [.. offsets], run.Total) { IsExpanded = isExpanded };
    }

    /// <summary>Returns the end of a page that begins at a row. It has at least that row, if it exists.</summary>
    public int EndOfPage(int start, long countMax, int bytesMax)
    {
        var end = Math.Min(start + 1, Count);
        while (end < Count && end - start < countMax && _offsets[end + 1] - _offsets[start] + (RowBytes * (end - start)) <= bytesMax) end++;
        return end;
    }

    public void Write(ReplyWriter reply, Range page)
    {
        var (start, count) = page.GetOffsetAndLength(Count);
        var total = start > 0 && count == 0 ? 0 : _total; // As in Redis, a cursor that has no rows left counts none.
        foreach (var isResp3 in reply.PerProtocol())
        {
            if (isResp3) ResultEnvelope.BeginResp3(reply, count, IsExpanded);
            else ResultEnvelope.BeginResp2(reply, total, count);
            for (ReadOnlySpan<byte> rows = _rows.AsSpan(_offsets[start].._offsets[start + count]); !rows.IsEmpty;)
            {
                if (isResp3) WriteResp3(reply, ref rows);
                else ReplyTranscoder.Copy(ref rows, reply);
            }

            if (isResp3) ResultEnvelope.EndResp3(reply, total);
        }
    }

    /// <summary>Writes all rows as an array of maps, with nothing around them.</summary>
    public void WriteRows(ReplyWriter reply)
    {
        reply.Array(Count);
        for (ReadOnlySpan<byte> rows = _rows; !rows.IsEmpty;) ReplyTranscoder.Copy(ref rows, reply);
    }

    private static void WriteResp3(ReplyWriter reply, scoped ref ReadOnlySpan<byte> rows)
    {
        reply.Map(2);
        reply.Bulk("extra_attributes"u8);
        ReplyTranscoder.Copy(ref rows, reply);
        reply.Bulk("values"u8);
        reply.Array(0);
    }

    private static void Write(ReplyWriter buffer, ReadOnlySpan<Value> values, bool isMap, bool isExpanded, WorkBudget budget)
    {
        if (isMap) buffer.Map(values.Length / 2);
        else buffer.Array(values.Length);
        foreach (ref readonly var value in values)
        {
            if (!budget.Visit(value.Kind == ValueKind.Number ? Evaluation.ConversionCost : 2)) return;
            if (isExpanded && value.Shown is { } json) ExpandedValue.Write(buffer, json, budget);
            else if (isExpanded && value.Kind == ValueKind.Number) ExpandedValue.Write(buffer, value.Number);
            else if (value.Shown is { } shown) buffer.Bulk(shown.AsSpan());
            else if (value.IsNull) buffer.Null();
            else if (value.Kind >= ValueKind.List) Write(buffer, value.Items, value.Kind == ValueKind.Map, isExpanded, budget);
            else buffer.Bulk((value.Kind == ValueKind.Text ? value.Text : Value.Format(value.Number)).AsSpan());
        }
    }
}
