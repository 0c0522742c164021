using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>Takes the candidates of a hybrid query, with their rows, from a shard to the asking server.</summary>
internal static class PartCandidates
{
    public static void Write(List<Candidate<Hit>> candidates, IEnumerable<Value[]> rows, PartWriter part)
    {
        part.Add(candidates.Count);
        foreach (var (candidate, row) in candidates.Zip(rows).TakeWhile(_ => !part.IsTooLong))
        {
            part.Add(candidate.Key.Span);
            part.Add(candidate.Version);
            part.AddRow(row);
            Write(candidate.TextScore, part);
            Write(candidate.Distance, part);
        }
    }

    public static IEnumerable<Candidate<EncodedRow>> Read(PartReader part, WorkBudget budget)
    {
        for (var left = part.TakeCount(); left > 0 && !part.IsMalformed; left--)
        {
            var key = part.TakeText();
            if (!Candidate.TryCharge(key.Span, budget)) break;
            var version = part.TakeInteger(long.MaxValue);
            var row = new EncodedRow(part, part.TakeText());
            yield return new Candidate<EncodedRow>(key, version, row) { TextScore = TakeNumber(part), Distance = TakeNumber(part) };
        }
    }

    private static void Write(double? number, PartWriter part)
    {
        part.Add(number is not null);
        if (number is { } present) part.Add(present);
    }

    private static double? TakeNumber(PartReader part) => part.TakeBoolean() ? part.TakeDouble() : null;
}
