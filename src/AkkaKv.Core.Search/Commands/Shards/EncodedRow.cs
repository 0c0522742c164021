using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Commands;

/// <summary>A row as a shard has sent it. It is decoded only when a step asks for it.</summary>
internal readonly record struct EncodedRow(PartReader Part, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Returns the rows in one array that is filled again and again. Their parts must have been read to the end.</summary>
    public static IEnumerable<Value[]> Decode(IEnumerable<EncodedRow> rows, int columns, PipelineRun run)
    {
        var row = new Value[columns];
        foreach (var (part, bytes) in rows)
        {
            part.ReadRow(bytes, row, run.Budget);
            if (part.IsMalformed) run.Fail(Errors.Syntax);
            if (run.IsStopped) break;
            yield return row;
        }
    }
}
