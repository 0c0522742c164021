using AkkaKv.Resp;

namespace AkkaKv.Simulation.Search;

/// <summary>An aggregation that takes numbers from the index and words from the documents, and its result by a scan.</summary>
internal static class SearchAggregation
{
    private const string None = "none";
    private const string NoMax = "-inf";

    public static string[] Steps { get; } =
    [
        "LOAD", "1", "@text", "APPLY", $"split(case(exists(@text), @text, '{None}'), ' ')", "AS", "word",
        .. "GROUPBY 1 @word REDUCE COUNT_DISTINCT 1 @__key REDUCE MAX 1 @number REDUCE TOLIST 1 @__key SORTBY 1 @word".Split(),
    ];

    /// <param name="isCorrected">False if the query may have run at level 6, where the greatest of no numbers is nil.</param>
    public static bool IsResultOf(RespValue reply, Dictionary<string, Document> matches, bool isCorrected)
    {
        var expected =
            from match in matches
            from word in match.Value.Words.Distinct().DefaultIfEmpty(None)
            group match by word into documents
            let max = documents.Max(one => one.Value.Number)
            select Describe(documents.Key, $"{documents.Count()}", max is null ? NoMax : $"{max}", documents.Select(one => one.Key));
        var ofNil = isCorrected ? "nil" : NoMax;
        var rows = reply.Items.Skip(1).Select(static row => row.Items).Select(row => Describe(
            row[1].Text, row[3].Text, row[5].Kind == RespKind.BulkString ? row[5].Text : ofNil, row[7].Items.Select(key => key.Text)));
        return !reply.IsError && rows.SequenceEqual(expected.Order(StringComparer.Ordinal));
    }

    private static string Describe(string word, string count, string max, IEnumerable<string> keys) =>
        $"{word} {count} {max} {string.Join(',', keys.Order(StringComparer.Ordinal))}";
}
