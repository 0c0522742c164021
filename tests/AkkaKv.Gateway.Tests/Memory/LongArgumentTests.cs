using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>
/// Replaces each argument of each command's example with long ones, and bounds what the gateway and the replica allocate. Beside what the
/// route, the reply and the stored data need, a command may copy the argument once. A string would count as two copies.
/// </summary>
public sealed class LongArgumentTests
{
    /// <summary>Longer than all that a command may decode.</summary>
    private const int LongBytes = 2 * 1024 * 1024;

    private const int ErrorBytesMax = 8 * 1024;

    /// <summary>The copies that any command may make, such as the key of a lookup, with room for its other allocations.</summary>
    private const double CopiesMax = 1.5;

    /// <summary>The script's two concatenations, and the arguments of its call.</summary>
    private const int ScriptCopies = 3;

    /// <summary>A stored element is copied into pages and their parents, and a script's reply into and out of Lua.</summary>
    private const int ResultCopies = 6;

    /// <summary>The ordinary run tries one of this many cases. The number is prime, so that all shapes and routes take turns.</summary>
    private const int QuickShare = 101;

    /// <summary>Builds the long argument, so that no request contains it.</summary>
    private static readonly string Caller =
        $"local a = {{unpack(ARGV, 5)}} a[ARGV[1] + 1] = ARGV[2] .. string.rep(ARGV[3], {LongBytes}) .. ARGV[4] "
        + "return redis.pcall(unpack(a))";

    private enum Route
    {
        Alone,
        InTransaction,
        InScript,
    }

    [Fact]
    public void Sample_of_long_arguments_is_neither_decoded_nor_quoted() => Search(QuickShare);

    [HeavyFact]
    public void No_long_argument_is_decoded_or_quoted() => Search(share: 1);

    /// <summary>Some commands make further copies as bytes: to look names up, to wait for keys, and to parse queries and JSON.</summary>
    private static int FurtherCopiesOf(string command) => command switch
    {
        "httl" or "hpttl" or "hexpiretime" or "hpexpiretime" or "xackdel" or "watch" or "ft.aliasadd" or "ft.aliasupdate" => 1,
        "ft.search" or "ft.aggregate" or "ft.hybrid" or "ft.explain" or "ft.explaincli" or "ft.profile" => 4,
        "hdel" or "srem" => 3,
        "json.get" or "json.strappend" => 1,
        "json.arrappend" or "json.arrinsert" => 5,
        "blpop" or "brpop" or "bzpopmin" or "bzpopmax" => 3,
        _ => 0,
    };

    /// <summary>A misspelled JSON literal, a number, invalid UTF-8, the argument grown at or before its end, and many long keys.</summary>
    private static Shape[] ShapesOf(string argument) =>
    [
        new("", 't', ""), new("", '1', ""), new("", '\u00FF', ""), new(argument, 'X', ""),
        .. argument is [_, .., var last] && !char.IsAsciiLetterOrDigit(last) ? [new(argument[..^1], 'X', $"{last}")] : (Shape[])[],
        new("", 'x', "", Count: LongBytes / Core.Limits.KeyBytesMax),
    ];

    private static void Search(int share)
    {
        var all =
            from scenario in RouteScenario.Record(isLarge: false)
            from step in scenario.Steps.Where(scenario.IsSubject)
            from position in Enumerable.Range(0, step.Request.Length)
            from shape in ShapesOf(step.Request[position])
            from route in Enum.GetValues<Route>()
            select new Case(scenario, step, position, shape, route);
        var cases = all.Where(static test => test.IsWorthTrying).Where((_, index) => index % share == 0).ToList();
        Assert.InRange(cases.Count, 20_000 / share, int.MaxValue);

        // Users, scripts and settings outlive a case, so a new gateway drops them now and then.
        var findings = new List<string>();
        foreach (var chunk in cases.Chunk(500))
        {
            using var fixture = RouteScenario.StartGateway();
            findings.AddRange(chunk.Select(test => Try(fixture, test)).OfType<string>());
        }

        Assert.True(findings.Count == 0, string.Join('\n', findings));
    }

    /// <summary>Returns a description of the case if it exceeds a bound; otherwise null.</summary>
    private static string? Try(GatewayFixture fixture, Case test)
    {
        var replica = fixture.Replica;
        using var client = new ProcessorClient(fixture.Context) { IsDraining = true }; // Blocking commands do not wait.
        foreach (var earlier in test.Scenario.Steps.TakeWhile(earlier => earlier != test.Step))
            client.Execute(earlier.Request);
        if (client.State.IsClosing)
            return null;

        var dataBytes = replica.State.DataBytes;
        _ = (client.Allocations.Take(), replica.Allocations.Take());
        var replies = client.Execute(test.Requests()).SelectMany(LeavesOf).ToLookup(static reply => reply.IsError);
        var copies = (double)Math.Max(client.Allocations.Take(), replica.Allocations.Take()) / LongBytes;
        lock (replica.Entries)
            replica.Entries.Clear();

        var resultBytes = replies[false].Sum(static reply => (long)reply.Bytes.Length) + Math.Max(0, replica.State.DataBytes - dataBytes);
        var errorBytes = replies[true].Select(static reply => reply.Bytes.Length).DefaultIfEmpty().Max();
        var allowed = CopiesMax + FurtherCopiesOf(test.Step.Command!.Name) + (test.Route == Route.InScript ? ScriptCopies : 0)
            + ((double)ResultCopies * resultBytes / LongBytes);
        return copies <= allowed && errorBytes <= ErrorBytesMax
            ? null
            : $"{string.Join(' ', test.Step.Request)}: argument {test.Position} as {test.Shape}, {test.Route}: "
                + $"{copies:F1} of {allowed:F1} copies, and an error of {errorBytes} bytes";
    }

    private static IEnumerable<RespValue> LeavesOf(RespValue reply) => reply.Items.Count == 0 ? [reply] : reply.Items.SelectMany(LeavesOf);

    /// <summary>Arguments that together have <see cref="LongBytes"/> of a filler, each between two texts.</summary>
    private sealed record Shape(string Before, char Filler, string After, int Count = 1);

    private sealed record Case(RouteScenario Scenario, RouteStep Step, int Position, Shape Shape, Route Route)
    {
        /// <summary>A long name is an unknown command whatever its shape, and the script builds only one argument.</summary>
        public bool IsWorthTrying => Position <= Step.Command!.Name.Count('|')
            ? Route == Route.Alone && Shape.Filler == 'X'
            : Route switch
            {
                Route.InTransaction => !Step.Command.Is(CommandFlags.NoMulti | CommandFlags.Immediate),
                Route.InScript => !Step.Command.Is(CommandFlags.NoScript) && Shape.Count == 1,
                _ => true,
            };

        public string[][] Requests()
        {
            if (Route == Route.InScript)
                return [["EVAL", Caller, "0", $"{Position}", Shape.Before, $"{Shape.Filler}", Shape.After, .. Step.Request]];
            var argument = Shape.Before + new string(Shape.Filler, LongBytes / Shape.Count) + Shape.After;
            var words = Step.Request;
            string[] request = [.. words[..Position], .. Enumerable.Repeat(argument, Shape.Count), .. words[(Position + 1)..]];
            return Route == Route.Alone ? [request] : [["MULTI"], .. RouteSender.Preceding(Sent.AfterWrite), request, ["EXEC"]];
        }
    }
}
