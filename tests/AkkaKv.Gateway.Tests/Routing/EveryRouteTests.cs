using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>
/// Sends every command down every route that it can take, at a small and a large size, and requires the replies that it gets when it is
/// sent alone. The requests are generated from the examples; see <see cref="RouteScenario"/>.
/// </summary>
public sealed class EveryRouteTests
{
    private static readonly Lazy<List<RouteScenario>> Small = new(static () => RouteScenario.Record(isLarge: false));
    private static readonly Lazy<List<RouteScenario>> Large = new(static () => RouteScenario.Record(isLarge: true));

    /// <summary>A write that changes nothing. It makes what follows in a pipeline or transaction go through the log.</summary>
    private static readonly string[] Write = ["DEL", "no such key"];

    /// <summary>A read that exceeds the inline budget without any data, so that its transaction is pinned.</summary>
    private static readonly string[] LongRead = ["FT.SEARCH", "no such index", new('x', ReadSet.InlineBytesMax / 8)];

    /// <summary>The commands whose replies are random, or describe the server or the connection. Only their types are compared.</summary>
    private static readonly HashSet<string> Varying =
    [
        "spop", "srandmember", "hrandfield", "zrandmember", "randomkey", "acl|genpass", "acl|whoami", "acl|log", "backup|begin",
        "client|id", "client|info", "hello", "info", "memory|stats", "memory|malloc-stats", "role", "slowlog|get", "slowlog|len",
    ];

    /// <summary>The members of a reply that hold a time, or that count at one server.</summary>
    private static readonly HashSet<string> VaryingMembers =
        ["number_of_uses", "cursor_stats", "dialect_stats", "Time", "Total profile time", "Parsing time", "execution_time"];

    /// <summary>The ways to send a request. They combine.</summary>
    [Flags]
    public enum Sent
    {
        Alone = 0,
        Pipelined = 1 << 0,
        AfterWrite = 1 << 1,
        InMulti = 1 << 2,
        InScript = 1 << 3,
        InReadOnlyScript = 1 << 4,
        AsRestrictedUser = 1 << 5,
        WithoutLease = 1 << 6,
        AfterLongRead = 1 << 7,
    }

    public static TheoryData<Sent, bool> Routes { get; } = AtBothSizes(
        Sent.Pipelined, Sent.AfterWrite, Sent.WithoutLease, Sent.AsRestrictedUser,
        Sent.InMulti, Sent.InMulti | Sent.AfterWrite, Sent.InMulti | Sent.WithoutLease, Sent.InMulti | Sent.AfterLongRead,
        Sent.InScript, Sent.InReadOnlyScript, Sent.InScript | Sent.InMulti | Sent.AsRestrictedUser);

    [Fact]
    public void Every_command_has_a_scenario_that_sends_it()
    {
        var commands = CommandTable.AllWithSubcommands.Where(static command => command is not LocalCommand { Subcommands.IsEmpty: false });
        var sent = Small.Value.SelectMany(static scenario => scenario.Steps.Where(scenario.IsSubject)).Select(static step => step.Command);

        Assert.Empty(commands.Except(sent).Select(static command => command!.Name));
    }

    [Fact]
    public void Large_scenarios_leave_the_inline_route_and_small_ones_do_not()
    {
        string[] reads =
        [
            "BITCOUNT", "DUMP", "EXISTS", "GEOSEARCH", "HGETALL", "HMGET", "JSON.MGET", "JSON.RESP", "LRANGE", "MGET", "SINTER", "SMEMBERS",
            "SUBSCRIBE", "SUNION", "WATCH", "XRANGE", "ZRANGE", "ZUNION",
        ];

        Assert.Empty(reads.Except(OnThreadPool(Large.Value)));
        Assert.Empty(reads.Intersect(OnThreadPool(Small.Value)));

        static IEnumerable<string> OnThreadPool(List<RouteScenario> scenarios) =>
            from scenario in scenarios from step in scenario.Steps where step.UsedThreadPool select step.Request[0];
    }

    [Fact]
    public void Long_read_takes_its_transaction_to_the_thread_pool()
    {
        using var fixture = new GatewayFixture();
        using var client = new ProcessorClient(fixture.Context);

        client.Execute(["MULTI"], LongRead, ["EXEC"]);

        Assert.Equal((1, 0), (client.ThreadPoolSteps, fixture.Replica.Submissions.Count));
    }

    [Theory]
    [InlineData(Sent.InMulti)]
    [InlineData(Sent.AfterLongRead)]
    [InlineData(Sent.AfterWrite)]
    public void Equal_commands_of_a_transaction_make_their_own_random_choices(Sent route)
    {
        using var fixture = new GatewayFixture();
        using var client = new ProcessorClient(fixture.Context);
        client.Execute(["SADD", "set", .. Enumerable.Range(0, 1000).Select(static member => $"{member}")]);
        string[] first = route switch { Sent.AfterLongRead => LongRead, Sent.AfterWrite => Write, _ => ["SCARD", "set"] };

        var reply = client.Execute([["MULTI"], first, .. Enumerable.Repeat<string[]>(["SRANDMEMBER", "set"], 30), ["EXEC"]])[^1];

        Assert.InRange(reply.Items.Skip(1).Select(static member => member.Text).Distinct().Count(), 20, 30);
    }

    [SkippableTheory]
    [MemberData(nameof(Routes))]
    public void Replies_do_not_depend_on_the_route(Sent route, bool isLarge)
    {
        // At the large size, one route combines the first two, and the reads of a transaction are long by themselves.
        LongRun.SkipIf(isLarge && route is Sent.InScript or Sent.AsRestrictedUser or (Sent.InMulti | Sent.AfterLongRead));
        using var fixture = RouteScenario.StartGateway();
        fixture.Replica.HasLease = !route.HasFlag(Sent.WithoutLease);
        var differences = new List<string>();
        foreach (var scenario in (isLarge ? Large : Small).Value)
        {
            using var client = new ProcessorClient(fixture.Context);
            if (route.HasFlag(Sent.AsRestrictedUser))
                Assert.Equal("OK", client.Execute(["AUTH", RouteScenario.RestrictedUser, "any"])[0].Text);

            var actual = route.HasFlag(Sent.Pipelined)
                ? client.Execute(scenario.Steps.Select(static step => step.Request))
                : [.. scenario.Steps.SelectMany(step => Send(client, step, route))];

            var expected = scenario.Steps.SelectMany(static step => step.Replies.Select(reply => (Step: step, Reply: reply))).ToList();
            if (actual.Count != expected.Count)
                differences.Add($"{scenario.Name}: {actual.Count} replies instead of {expected.Count}");
            differences.AddRange(
                from pair in expected.Zip(actual)
                let alone = pair.First.Reply
                where Varying.Contains(pair.First.Step.Command?.Name ?? "") ? alone.Kind != pair.Second.Kind : !AreEqual(alone, pair.Second)
                select $"{Shorten(string.Join(' ', pair.First.Step.Request))} => {Shorten(pair.Second)}, but alone {Shorten(alone)}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Sends a request by as much of a route as its command allows, and returns the replies that belong to the command.</summary>
    private static List<RespValue> Send(ProcessorClient client, RouteStep step, Sent route)
    {
        if (step.Command is not { } command || client.State.IsSubscriber || client.State.Transaction is not null)
            return client.Execute(step.Request);

        var mayBeLogged = (route & (Sent.InScript | Sent.InReadOnlyScript)) != 0 || route.HasFlag(Sent.InMulti | Sent.AfterWrite);
        if (mayBeLogged && command is SearchCommand { RunsInLog: false })
            return client.Execute(step.Request);

        // As in Redis, scripts have their own error for a wrong number of arguments.
        var request = step.Request;
        if (command is Operation && !command.Is(CommandFlags.NoScript)
            && !step.Replies[0].Text.StartsWith("ERR wrong number of arguments", StringComparison.Ordinal))
        {
            if (route.HasFlag(Sent.InScript) || (route.HasFlag(Sent.InReadOnlyScript) && command.Is(CommandFlags.ReadOnly)))
                request = [route.HasFlag(Sent.InScript) ? "EVAL" : "EVAL_RO", "return redis.pcall(unpack(ARGV))", "0", .. request];
        }

        string[][] before = route.HasFlag(Sent.AfterWrite) ? [Write] : route.HasFlag(Sent.AfterLongRead) ? [LongRead] : [];
        if (!route.HasFlag(Sent.InMulti) || command.Is(CommandFlags.NoMulti | CommandFlags.Immediate))
            return client.Execute([.. before, request])[before.Length..];

        // An invalid command gets its error instead of QUEUED. SUBSCRIBE sends all confirmations but the first after the reply of EXEC.
        var replies = client.Execute([["MULTI"], .. before, request, ["EXEC"]])[(1 + before.Length)..];
        return replies[0].IsError ? [replies[0]]
            : replies[1].Kind != RespKind.Array ? [replies[1]]
            : [.. replies[1].Items.Skip(before.Length), .. replies[2..]];
    }

    private static bool AreEqual(RespValue left, RespValue right) =>
        left.Kind == right.Kind && left.Integer == right.Integer && left.Bytes.Span.SequenceEqual(right.Bytes.Span)
        && left.Items.Count == right.Items.Count
        && left.Items.Index().All(one => AreEqual(one.Item, right.Items[one.Index])
            || (one.Index > 0 && VaryingMembers.Contains(left.Items[one.Index - 1].Text)));

    private static string Shorten(object value) => value.ToString() is { Length: > 120 } text ? text[..120] + "..." : $"{value}";

    private static TheoryData<Sent, bool> AtBothSizes(params Sent[] routes)
    {
        var data = new TheoryData<Sent, bool>();
        foreach (var route in routes)
        {
            data.Add(route, false);
            data.Add(route, true);
        }

        return data;
    }
}
