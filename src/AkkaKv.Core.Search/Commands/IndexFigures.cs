using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The numbers of <see cref="IndexFigures"/>, in the order in which a shard sends them.</summary>
internal enum Figure
{
    // These cover only the slots that are read.
    Documents,
    Failures,

    /// <summary>All documents that the index holds. Like the following, it includes those that have expired or moved away.</summary>
    Records,
    Terms,
    Postings,
    PostingBytes,
    VectorBytes,
    RecordBytes,
    IdBytes,
    MemoryBytes,
    Builds,
    BuildsWithoutMemory,
}

/// <summary>What FT.INFO reports of an index beside its definition: of one store, or as the sum over all shards.</summary>
internal sealed class IndexFigures
{
    private readonly long[] _numbers = new long[(int)Figure.BuildsWithoutMemory + 1];

    /// <summary>The part of the build that is done, in the shard with the least.</summary>
    public double Progress { get; private set; } = 1;

    /// <summary>One of the documents that are left out; null if there is none.</summary>
    public (byte[] Key, byte[] Reason)? Failure { get; private set; }

    public long this[Figure figure]
    {
        get => _numbers[(int)figure];
        private set => _numbers[(int)figure] = value;
    }

    /// <param name="slots">See <see cref="IndexReader.Slots"/>.</param>
    public static IndexFigures Of(in Execution x, IndexSnapshot index, WorkBudget budget, SlotSet? slots)
    {
        var (listed, reader) = (index.Listed!, index.IsBehind ? null : new IndexReader(index, budget) { Slots = slots });
        var content = reader?.Content ?? new IndexContent(listed.Index.Definition);
        var lacksMemory = x.IsInLog ? index.IsTooLarge : reader is null && x.Read.State!.Indexes.LacksMemory;
        var figures = new IndexFigures
        {
            [Figure.Documents] = reader is null ? 0 : slots is null ? reader.DocumentCount : reader.Find(new AllNode()).Count,
            [Figure.Records] = content.Documents.Count,
            [Figure.Terms] = content.TermCount,
            [Figure.Postings] = content.PostingCount,
            [Figure.PostingBytes] = PostingLists.BytesOf(content.TermCount, content.TermBytes, content.PostingCount),
            [Figure.VectorBytes] = content.Definition.Fields.Sum(field => field.Vector is null ? 0 : content[field].Bytes),
            [Figure.RecordBytes] = content.Documents.Bytes,
            [Figure.IdBytes] = content[IndexTree.Ids].Bytes,
            [Figure.MemoryBytes] = content.MemoryBytes,

            // A script must be able to query an index that is reported as complete.
            [Figure.Builds] = reader is null || (!x.IsInLog && listed.BuildingSince != LogIndex.Zero) ? 1 : 0,
            [Figure.BuildsWithoutMemory] = lacksMemory ? 1 : 0,
            Progress = reader is not null ? 1 : x.IsInLog ? 0 : listed.Index.Progress,
        };
        figures.CountFailures(content[IndexTree.Failures], slots, budget);
        return figures;
    }

    /// <param name="parts">In the order of their shards. A shard sends several if its slots were moving.</param>
    public static IndexFigures Sum(List<PartReader> parts)
    {
        var sum = new IndexFigures();
        foreach (var (position, part) in parts.Index())
        {
            var isFirstOfShard = position == 0 || parts[position - 1].Shard != part.Shard;
            foreach (var figure in Enum.GetValues<Figure>())
                if (part.TakeInteger() is var number && (isFirstOfShard || figure < Figure.Records)) sum[figure] += number;
            sum.Progress = Math.Min(sum.Progress, part.TakeDouble());
            if (part.TakeBoolean()) sum.Failure ??= (part.TakeText().ToArray(), part.TakeText().ToArray());
        }

        return sum;
    }

    public void Write(PartWriter part)
    {
        foreach (var number in _numbers) part.Add(number);
        part.Add(Progress);
        part.Add(Failure is not null);
        if (Failure is not var (key, reason)) return;
        part.Add(key);
        part.Add(reason);
    }

    private void CountFailures(Tree failures, SlotSet? slots, WorkBudget budget)
    {
        this[Figure.Failures] = failures.Count;
        for (var cursor = failures.First; cursor.IsFound && (slots is null ? Failure is null : budget.Scan(cursor.Key.Length));)
        {
            if (slots?.Contains(HashSlot.Of(NameTree.At(cursor))) == false) this[Figure.Failures]--;
            else Failure ??= (NameTree.At(cursor).ToArray(), cursor.Value.ToArray());
            cursor.MoveNext();
        }
    }
}
