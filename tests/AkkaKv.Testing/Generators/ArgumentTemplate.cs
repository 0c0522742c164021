using System.Globalization;
using System.Text.RegularExpressions;

namespace AkkaKv.Testing;

/// <summary>
/// Generates arguments from a pattern. <c>&lt;pool&gt;</c> is a value of <see cref="Values"/>, <c>(a|b)</c> one alternative, <c>[a]</c>
/// optional, <c>{a|b}</c> up to three alternatives in any order and with repeats, and <c>&amp;(a|b)</c> all of them in any order.
/// <c>+(a)</c> repeats a few times, <c>*(a)</c> up to hundreds of times, <c>#(a)</c> a few times after their count, and <c>=(a)</c> as
/// often as the previous repetition.
/// </summary>
internal sealed partial class ArgumentTemplate
{
    private readonly Action<Draft> _generate;

    public ArgumentTemplate(string pattern) =>
        _generate = ParseSequence(new Queue<string>(Token().Matches(pattern).Select(match => match.Value)));

    /// <summary>Creates a template that always generates the same arguments.</summary>
    public ArgumentTemplate(string[] arguments) => _generate = draft => draft.Arguments.AddRange(arguments);

    /// <param name="change">Receives the name of a pool and a value that was drawn from it, and returns the argument.</param>
    public List<string> Generate(Random random, Func<string, string, string>? change = null)
    {
        var draft = new Draft(random, change ?? (static (_, value) => value));
        _generate(draft);
        return draft.Arguments;
    }

    private static Action<Draft> ParseSequence(Queue<string> tokens)
    {
        Action<Draft> sequence = _ => { };
        while (tokens.TryPeek(out var token) && token is not ("|" or ")" or "]" or "}")) sequence += ParseItem(tokens);
        return sequence;
    }

    private static Action<Draft> ParseItem(Queue<string> tokens)
    {
        var token = tokens.Dequeue();
        if (token is ['<', .. var pool, '>'])
            return draft => draft.Arguments.AddRange(Values.Draw(pool, draft.Random).Select(value => draft.Change(pool, value)));
        if (token[^1] is not ('(' or '[' or '{')) return draft => draft.Arguments.Add(token);

        List<Action<Draft>> alternatives = [ParseSequence(tokens)];
        while (tokens.Dequeue() == "|") alternatives.Add(ParseSequence(tokens));
        if (token == "&(") return draft => alternatives.OrderBy(_ => draft.Random.Next()).ToList().ForEach(item => item(draft));
        return draft =>
        {
            for (var count = Repetitions(token, draft); count > 0; count--) draft.Random.Pick(alternatives)(draft);
        };
    }

    private static int Repetitions(string bracket, Draft draft)
    {
        var random = draft.Random;
        if (bracket is "+(" or "#(") draft.LastCount = random.Pick([1, 1, 2, 2, 3, 4]);
        if (bracket is "#(") draft.Arguments.Add(draft.LastCount.ToString(CultureInfo.InvariantCulture));
        return bracket switch
        {
            "(" => 1,
            "[" => random.Next(2),
            "{" => random.Pick([0, 1, 1, 2, 2, 3]),
            "*(" => random.Next(12) == 0 ? random.Next(100, 700) : random.Next(1, 14),
            _ => draft.LastCount,
        };
    }

    [GeneratedRegex(@"[+*#=&]?\(|[\[\]{}|)]|[^\s\[\]{}|()]+")]
    private static partial Regex Token();

    private sealed record Draft(Random Random, Func<string, string, string> Change)
    {
        public List<string> Arguments { get; } = [];

        public int LastCount { get; set; }
    }
}
