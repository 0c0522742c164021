using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Parses the arguments that all commands with a query have.</summary>
internal static class QueryArguments
{
    private const int TanhFactorMax = 10_000;

    /// <summary>The keywords in the order of <see cref="ScorerKind"/>.</summary>
    private static readonly string[] Scorers =
        ["BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE"];

    /// <summary>Takes the next option, if it is one of these.</summary>
    public static bool TryRead(this QueryOptions options, ref ArgumentReader reader, IndexDefinition definition)
    {
        if (reader.TryTake("DIALECT"u8)) options.Dialect = (int)reader.TakeInteger(1, QueryOptions.DialectMax);
        else if (reader.TryTake("PARAMS"u8)) ReadParameters(ref reader, options);
        else if (reader.TryTake("INFIELDS"u8)) options.InFields = TextFieldsOf(reader.TakeList(), definition);
        else if (reader.TryTake("NOSTOPWORDS"u8)) options.KeepsStopWords = true;
        else if (reader.TryTake("VERBATIM"u8)) options.IsVerbatim = true;
        else if (reader.TryTake("LANGUAGE"u8)) options.Language = SchemaParser.ReadLanguage(ref reader);
        else if (reader.TryTake("SLOP"u8)) options.Proximity = options.Proximity with { Slop = ReadSlop(ref reader) };
        else if (reader.TryTake("INORDER"u8)) options.Proximity = options.Proximity with { IsInOrder = true };
        else if (reader.TryTake("SCORER"u8)) options.Scorer = ReadScorer(ref reader);
        else if (reader.TryTake("BM25STD_TANH_FACTOR"u8)) options.TanhFactor = reader.TakeInteger(1, TanhFactorMax);
        else if (reader.TryTake("TIMEOUT"u8)) reader.TakeInteger(0, long.MaxValue); // A result is never partial.
        else if (options.Context.Features.HasCorrectedQueries && reader.TryTake("FORMAT"u8)) options.IsExpanded = ReadIsExpand(ref reader);
        else return false;
        return true;
    }

    private static bool ReadIsExpand(ref ArgumentReader reader)
    {
        if (reader.TryTake("EXPAND"u8)) return true;
        if (!reader.TryTake("STRING"u8)) reader.Reject("expected STRING or EXPAND");
        return false;
    }

    private static int? ReadSlop(ref ArgumentReader reader) => reader.TakeInteger(-1, int.MaxValue) is >= 0 and var slop ? (int)slop : null;

    private static ScorerKind ReadScorer(ref ArgumentReader reader)
    {
        var name = reader.Take();
        for (var i = 0; i < Scorers.Length; i++)
            if (Ascii.EqualsIgnoreCase(name, Scorers[i])) return (ScorerKind)i;
        reader.Reject($"expected one of {string.Join(", ", Scorers)}");
        return default;
    }

    private static List<IndexField>? TextFieldsOf(RequestArguments names, IndexDefinition definition)
    {
        var fields = SchemaParser.ToList(names).Select(name => definition.FindField(name)).OfType<IndexField>();
        return names.Count == 0 ? null : [.. fields.Where(static field => field.Kind == FieldKind.Text).Distinct()];
    }

    private static void ReadParameters(ref ArgumentReader reader, QueryOptions options)
    {
        var pairs = reader.TakeList();
        if (pairs.Count % 2 != 0) reader.Fail("Parameters must be specified in PARAM VALUE pairs");
        for (var i = 0; i + 1 < pairs.Count; i += 2)
        {
            if (!options.Parameters.TryAdd(BoundedText.KeyOf(pairs[i]), pairs[i + 1].ToArray()))
                reader.Fail($"Duplicate parameter `{BoundedText.Quote(pairs[i])}`");
        }
    }
}
