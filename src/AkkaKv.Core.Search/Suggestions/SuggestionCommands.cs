using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>Base class of the commands on suggestion dictionaries.</summary>
internal abstract class SuggestionOperation(int code, string line, string summary, CommandFlags flags)
    : BudgetedOperation(code, SuggestionsType.Group, line, summary, flags, KeySpec.One)
{
    protected const string MissingArgument = "Expected an argument, but none provided";

    /// <summary>Redis publishes no keyspace events for these commands.</summary>
    private protected override KeyEvents EventKind => KeyEvents.None;
}

internal sealed class FtSugAdd() : SuggestionOperation(
    710, "FT.SUGADD key string score [INCR] [PAYLOAD payload]", "Adds a suggestion to a dictionary, or changes its score or payload.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory)
{
    private const int ArityMax = 7;

    protected override string? Check(RequestArguments arguments)
    {
        if (arguments.Count > ArityMax) return Errors.WrongNumberOfArguments(Name);
        return ReadOptions(arguments, out _, out _) ?? (FloatText.TryParse(arguments[3], out _) ? null : "ERR invalid score");
    }

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (!x.TryLookupForWrite<SuggestionsValue>(x[1], out var target, out var dictionary, out var writer)) return null;
        if (!budget.Visit(FloatText.CostOf(x[3])) || !budget.Scan(x[2].Length)) return null;
        var weight = (float)FloatText.Read(x[3]);
        if (weight == 0 || SuggestionKey.Of(x[2]) is not { } key)
        {
            // Redis ignores such a suggestion without an error.
            x.Reply.Integer(dictionary.Elements.Count);
            return null;
        }

        _ = ReadOptions(x.Arguments, out var increments, out var payload);
        if (dictionary.Elements.TryGet(key, out var old))
        {
            if (increments) weight += SuggestionsValue.WeightIn(old);
            if (payload.IsEmpty) payload = SuggestionsValue.PayloadIn(old);
        }

        if (float.IsNaN(weight)) return "ERR resulting score is not a number (NaN)";

        // The payload is copied into the value, and that into its page.
        if (!budget.Compare(2L * payload.Length) || !budget.Hold(2L * payload.Length)) return null;
        var elements = dictionary.Elements.Put(key, SuggestionsValue.Encode(weight, payload), writer);
        var count = elements.Count;
        x.Write(target, new SuggestionsValue(elements), 1);
        x.Reply.Integer(count);
        return null;
    }

    private static string? ReadOptions(RequestArguments arguments, out bool increments, out ReadOnlySpan<byte> payload)
    {
        increments = false;
        payload = [];
        var reader = new ArgumentReader(arguments, first: 4);
        while (reader.Left > 0)
        {
            if (reader.TryTake("INCR"u8)) increments = true;
            else if (!reader.TryTake("PAYLOAD"u8)) return $"Unknown argument `{BoundedText.Quote(reader.Take())}`";
            else if (reader.Left == 0) return $"Invalid payload: {MissingArgument}";
            else payload = reader.Take();
        }

        return null;
    }
}

internal sealed class FtSugDel() : SuggestionOperation(
    712, "FT.SUGDEL key string", "Removes a suggestion from a dictionary.", CommandFlags.WriteOnly)
{
    internal override bool OnlyRemoves => true;

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (!x.TryLookupForWrite<SuggestionsValue>(x[1], out var target, out var dictionary, out var writer)) return null;
        if (!budget.Scan(x[2].Length)) return null;
        var key = SuggestionKey.Of(x[2]);
        var isFound = key is not null && dictionary.Elements.TryGet(key, out _);
        if (isFound) x.Write(target, new SuggestionsValue(dictionary.Elements.Remove(key, writer)), 1);
        x.Reply.Integer(isFound ? 1 : 0);
        return null;
    }
}

internal sealed class FtSugLen() : SuggestionOperation(
    713, "FT.SUGLEN key", "Returns the number of suggestions in a dictionary.", CommandFlags.ReadOnly | CommandFlags.ReturnsSize)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (x.TryFind<SuggestionsValue>(x[1], out var dictionary)) x.Reply.Integer(dictionary.Elements.Count);
        return null;
    }
}
