using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Suggestions;

internal sealed class FtSugGet() : SuggestionOperation(
    711, "FT.SUGGET key prefix [FUZZY] [MAX count] [TRIM] [WITHSCORES] [WITHPAYLOADS]", "Returns the best completions of a prefix.",
    CommandFlags.ReadOnly)
{
    private const int ArityMax = 10;
    private const int DefaultCount = 5;

    /// <summary>Redis refuses a prefix that exceeds either of these limits.</summary>
    private const int PrefixBytesMax = 199;
    private const int PrefixCharactersMax = 99;

    /// <summary>TRIM drops the completions whose score is more than this many times below the best.</summary>
    private const double TrimRatio = 10;

    [Flags]
    private enum Options
    {
        None = 0,
        Fuzzy = 1,
        Trim = 2,
        WithScores = 4,
        WithPayloads = 8,

        /// <summary>Has no effect, as in Redis.</summary>
        Optimize = 16,
    }

    /// <summary>Most prefixes have few matches. The budget of an inline read sends the others to the thread pool.</summary>
    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection) => 0;

    protected override string? Check(RequestArguments arguments)
    {
        if (arguments.Count > ArityMax) return Errors.WrongNumberOfArguments(Name);
        return arguments[2].Length > PrefixBytesMax ? "Invalid query length" : ReadOptions(arguments, out _, out _);
    }

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (!x.TryFind<SuggestionsValue>(x[1], out var dictionary)) return null;
        if (!dictionary.IsEmpty && SuggestionKey.CountCharacters(SuggestionKey.Fold(x[2])) > PrefixCharactersMax) return "Invalid query";

        _ = ReadOptions(x.Arguments, out var options, out var countMax);
        var best = new BestCompletions(countMax, budget);
        var search = new CompletionSearch(x[2], best, budget);
        if (options.HasFlag(Options.Fuzzy)) search.CollectFuzzy(dictionary.Elements);
        else search.CollectExact(dictionary.Elements);

        var completions = best.TakeAll();
        WriteReply(ref x, options.HasFlag(Options.Trim) ? Trim(completions) : completions, options, budget);
        return null;
    }

    private static ReadOnlySpan<Completion> Trim(ReadOnlySpan<Completion> completions)
    {
        if (completions is not [{ Score: > 0 and var highest }, ..]) return completions;
        while (completions[^1].Score < highest / TrimRatio) completions = completions[..^1];
        return completions;
    }

    private static void WriteReply(ref Execution x, scoped ReadOnlySpan<Completion> completions, Options options, WorkBudget budget)
    {
        var (withScores, withPayloads) = (options.HasFlag(Options.WithScores), options.HasFlag(Options.WithPayloads));
        x.Reply.Array(completions.Length * (1 + (withScores ? 1 : 0) + (withPayloads ? 1 : 0)));
        foreach (var completion in completions)
        {
            var payload = withPayloads ? SuggestionsValue.PayloadIn(completion.Value.Span) : [];
            if (x.Budget.IsExceeded || !budget.Allocate(payload.Length)) return;
            x.Reply.Bulk(SuggestionKey.TextIn(completion.Key.Span));
            if (withScores) x.Reply.Double(completion.Score);
            if (!payload.IsEmpty) x.Reply.Bulk(payload);
            else if (withPayloads) x.Reply.Null();
        }
    }

    private static string? ReadOptions(RequestArguments arguments, out Options options, out long countMax)
    {
        (options, countMax) = (Options.None, DefaultCount);
        var reader = new ArgumentReader(arguments, first: 3);
        while (reader.Left > 0)
        {
            if (reader.TryTake<Options>() is { } option)
            {
                options |= option;
                continue;
            }

            if (!reader.TryTake("MAX"u8)) return $"Unrecognized argument: {BoundedText.Quote(reader.Take())}";
            if (reader.Left == 0) return $"MAX: {MissingArgument}";
            if (!FloatText.TryParseDecimal(reader.Take(), out var count)) return "MAX: Could not convert argument to expected type";
            if (count is < 1 or > uint.MaxValue) return "MAX: Value is outside acceptable bounds";
            countMax = (long)count;
        }

        return null;
    }
}
