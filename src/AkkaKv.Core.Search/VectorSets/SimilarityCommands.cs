using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.VectorSets.Filtering;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>As in Redis, the arguments are not validated if the key is absent.</summary>
internal sealed class VSim() : VectorSetRead(
    681,
    "VSIM key <ELE|FP32|VALUES> query [WITHSCORES] [WITHATTRIBS] [COUNT count] [EPSILON delta] [EF effort] [FILTER expression] "
    + "[FILTER-EF effort] [TRUTH] [NOTHREAD]",
    "Returns the elements of a vector set that are most similar to a vector or to an element.", CommandFlags.ReadOnly)
{
    private const string SyntaxError = "ERR syntax error in VSIM command";

    public override bool IsQuery => true;

    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        if (set.IsEmpty)
        {
            x.Reply.Array(0);
            return null;
        }

        var arguments = x.Arguments;
        var at = 2;
        if (ReadVector(arguments, ref at, set, budget, out var vector) is { } wrongVector) return wrongVector;
        var norm = SetFormat.NormOf(vector);
        if (!float.IsFinite(norm) || budget.IsExhausted) return VectorArgument.NotFinite;
        var query = new SimilarityQuery(new byte[set.Format.VectorBytes]);
        set.Format.Encode(vector, norm, query.Vector);

        var (hasScores, hasAttributes) = (false, false);
        for (; at < arguments.Count; at++)
        {
            if (arguments.Is(at, "WITHSCORES"u8)) hasScores = true;
            else if (arguments.Is(at, "WITHATTRIBS"u8)) hasAttributes = true;
            else if (arguments.Is(at, "TRUTH"u8)) query.IsExact = true;
            else if (!arguments.Is(at, "NOTHREAD"u8) && ReadOption(arguments.From(at++), query, budget) is { } error) return error;
        }

        Write(ref x, set.Format, query.Find(set, x.Read.Graphs?.Find(x.Database, x[1]), budget), hasScores, hasAttributes);
        return null;
    }

    /// <summary>Reads the query, in the dimensions of the set. Like Redis, it quantizes the decoded vector of an element again.</summary>
    private static string? ReadVector(RequestArguments arguments, ref int at, VectorSetValue set, WorkBudget budget, out float[] vector)
    {
        vector = [];
        if (arguments.Is(at, "ELE"u8))
        {
            var cursor = set.Find(arguments[at + 1]);
            if (!cursor.IsFound) return "ERR element not found in set";
            if (VectorArgument.Charge(budget, set.Format.Dimensions)) vector = set.MemberAt(cursor).Decode();

            // Quantization can lengthen a vector beyond what a float holds. Only its direction matters here.
            if (!float.IsFinite(SetFormat.NormOf(vector)) && VectorArgument.Charge(budget, vector.Length))
                vector = set.MemberAt(cursor).Decode(norm: 1);
            at += 2;
            return null;
        }

        if (VectorArgument.Read(arguments, ref at, budget) is not { } given) return VectorArgument.Invalid;
        vector = given;
        return vector.Length == set.Format.Dimensions ? null
            : set.Header.InputDimensions > 0 ? VectorArgument.Project(ref vector, set.Header, budget)
            : VectorArgument.WrongDimensions(vector.Length, set.Header);
    }

    /// <summary>Reads an option that has a value. Returns the error reply, or null.</summary>
    private static string? ReadOption(RequestArguments option, SimilarityQuery query, WorkBudget budget)
    {
        if (option.Count < 2) return SyntaxError;
        if (option.Is(0, "FILTER"u8))
        {
            var error = FilterParser.Parse(option[1], budget, out var filter);
            query.Filter = filter;
            return error;
        }

        if (option.Is(0, "EPSILON"u8))
        {
            if (!FloatText.TryParse(option[1], budget, out var epsilon) || epsilon <= 0) return "ERR invalid EPSILON";
            query.DistanceMax = SetFormat.DistanceMax * (float)epsilon;
            return null;
        }

        var isValid = VectorArgument.TryReadPositive(option[1], long.MaxValue, out var number);
        if (option.Is(0, "COUNT"u8))
        {
            query.Count = number;
            return isValid ? null : "ERR invalid COUNT";
        }

        if (option.Is(0, "EF"u8))
        {
            query.Ef = (int)Math.Min(number, SetFormat.EfMax);
            return isValid && number <= SetFormat.EfMax ? null : "ERR invalid EF";
        }

        // Redis gives up on a filter after this effort, and returns fewer results. Here the search ends with a scan instead.
        return !option.Is(0, "FILTER-EF"u8) ? SyntaxError : isValid ? null : "ERR invalid FILTER-EF";
    }

    private static void Write(ref Execution x, SetFormat format, Neighbour[] matches, bool hasScores, bool hasAttributes)
    {
        // With both, RESP3 has a map to pairs, and RESP2 one flat array.
        var hasBoth = hasScores && hasAttributes;
        foreach (var isResp3 in hasBoth ? x.Reply.PerProtocol() : [true])
        {
            if (!isResp3) x.Reply.Array(3 * matches.Length);
            else if (hasScores || hasAttributes) x.Reply.Map(matches.Length);
            else x.Reply.Array(matches.Length);
            for (var i = 0; i < matches.Length && !x.Budget.IsExceeded; i++)
            {
                x.Reply.Bulk(matches[i].Key.Span[NameTree.HashBytes..]);
                if (hasBoth && isResp3) x.Reply.Array(2);
                if (hasScores) x.Reply.Double(SetFormat.ScoreOf(matches[i].Distance));
                if (hasAttributes) WriteAttributes(x.Reply, new Member(format, matches[i].Value.Span).Attributes);
            }
        }
    }
}

/// <summary>The graphs of the servers differ, so the reply is one layer with the exact neighbours, as many as Redis's lowest has.</summary>
internal sealed class VLinks() : VectorSetRead(
    682, "VLINKS key element [WITHSCORES]", "Returns the nearest neighbours of an element of a vector set.", CommandFlags.ReadOnly)
{
    public override bool IsQuery => true;

    protected override string? Check(RequestArguments arguments) =>
        arguments.Count == 3 || (arguments.Count == 4 && arguments.Is(3, "WITHSCORES"u8)) ? null : Errors.WrongNumberOfArguments(Name);

    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        var cursor = set.Find(x[2]);
        if (!cursor.IsFound)
        {
            x.Reply.Null();
            return null;
        }

        var key = cursor.KeyMemory;
        var count = 2 * set.Format.Links;
        var hasScores = x.Count == 4;
        var query = new SimilarityQuery(set.MemberAt(cursor).Vector.ToArray()) { Count = count + 1 };
        var links = query.Scan(set, budget).Where(match => !match.Key.Span.SequenceEqual(key.Span)).Take(count).ToList();
        x.Reply.Array(1);
        if (hasScores) x.Reply.Map(links.Count);
        else x.Reply.Array(links.Count);
        for (var i = 0; i < links.Count && !x.Budget.IsExceeded; i++)
        {
            x.Reply.Bulk(links[i].Key.Span[NameTree.HashBytes..]);
            if (hasScores) x.Reply.Double(SetFormat.ScoreOf(links[i].Distance));
        }

        return null;
    }
}
