using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>
/// Sends every command down every route that it can take, at a small and a large size, and requires the replies that it gets when it is
/// sent alone. The requests are generated from the examples; see <see cref="RouteScenario"/>.
/// </summary>
public sealed class EveryRouteTests
{
    private static readonly Lazy<List<RouteScenario>> Large = new(static () => RouteScenario.Record(isLarge: true));

    /// <summary>The commands whose replies are random, or describe the server or the connection. Only their types are compared.</summary>
    private static readonly HashSet<string> Varying =
    [
        "spop", "srandmember", "hrandfield", "zrandmember", "randomkey", "acl|genpass", "acl|whoami", "acl|log", "backup|begin",
        "client|id", "client|info", "hello", "info", "memory|stats", "memory|malloc-stats", "role", "slowlog|get", "slowlog|len",
        "backup|position",
    ];

    /// <summary>The members of a reply that hold a time, or that count at one server.</summary>
    private static readonly HashSet<string> VaryingMembers =
        ["number_of_uses", "cursor_stats", "dialect_stats", "Time", "Total profile time", "Parsing time", "execution_time"];

    public static TheoryData<Sent, bool> Routes { get; } = AtBothSizes(
        Sent.Pipelined, Sent.AfterWrite, Sent.WithoutLease, Sent.AsRestrictedUser,
        Sent.InMulti, Sent.InMulti | Sent.AfterWrite, Sent.InMulti | Sent.WithoutLease, Sent.InMulti | Sent.AfterLongRead,
        Sent.InScript, Sent.InReadOnlyScript, Sent.InScript | Sent.InMulti | Sent.AsRestrictedUser);

    [Fact]
    public void Every_command_has_a_scenario_that_sends_it()
    {
        var commands = CommandTable.AllWithSubcommands.Where(static command => command is not LocalCommand { Subcommands.IsEmpty: false });
        var sent = RouteScenario.Small.SelectMany(static scenario => scenario.Steps.Where(scenario.IsSubject))
            .Select(static step => step.Command);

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
        Assert.Empty(reads.Intersect(OnThreadPool(RouteScenario.Small)));

        static IEnumerable<string> OnThreadPool(List<RouteScenario> scenarios) =>
            from scenario in scenarios from step in scenario.Steps where step.UsedThreadPool select step.Request[0];
    }

    [Fact]
    public void Long_read_takes_its_transaction_to_the_thread_pool()
    {
        using var fixture = new GatewayFixture();
        using var client = new ProcessorClient(fixture.Context);

        client.Execute(["MULTI"], RouteSender.LongRead, ["EXEC"]);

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
        string[] first = RouteSender.Preceding(route) is [var preceding] ? preceding : ["SCARD", "set"];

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
        foreach (var scenario in isLarge ? Large.Value : RouteScenario.Small)
        {
            using var client = new ProcessorClient(fixture.Context);
            if (route.HasFlag(Sent.AsRestrictedUser))
                Assert.Equal("OK", client.Execute(["AUTH", RouteScenario.RestrictedUser, "any"])[0].Text);

            var actual = route.HasFlag(Sent.Pipelined)
                ? client.Execute(scenario.Steps.Select(static step => step.Request))
                : [.. scenario.Steps.SelectMany(step => RouteSender.Send(client, step, route))];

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
