using AkkaKv.Gateway.Tests.Routing;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>
/// Gives a restricted user every command, on every route, beside keys that it must not see (rule R39). The requests come from the examples,
/// so a new command is covered without an entry here.
/// </summary>
public sealed class ForeignKeyTests
{
    /// <summary>What Redis allows such a user too. docs/security.md lists the same.</summary>
    private static readonly string[] AsInRedis =
    [
        "flushall changes a key", "flushdb changes a key", "keys shows a name", "monitor shows a name", "monitor shows a value",
        "psubscribe shows a name", "randomkey shows a name", "scan shows a name", "slowlog|get shows a name", "slowlog|get shows a value",
        "swapdb changes a key",
    ];

    /// <summary>Options that reach keys without naming them, and that no example uses in that way.</summary>
    private static readonly string[][] Attempts =
    [
        ["RPUSH list string hash", "SORT list BY nosort GET item:*", "SORT_RO list BY nosort GET item:*->name"],
        ["RPUSH list string", "SORT list BY nosort GET item:* STORE copy", "LRANGE copy 0 -1"],
        ["XREAD BLOCK 1 STREAMS akkakv:changes 0", "XRANGE akkakv:changes - +", "XINFO STREAM akkakv:changes FULL"],
        ["CLIENT TRACKING ON BCAST"],
        ["CLIENT TRACKING ON BCAST PREFIX item:"],
        ["PSUBSCRIBE __key*"],
        ["KEYS *", "SCAN 0 COUNT 1000", "SLOWLOG GET 100"],
        [.. Enumerable.Repeat("RANDOMKEY", 60)],
        ["FT.CREATE all SCHEMA name TEXT", "FT.ALIASADD other all", "FT.SEARCH other *", "FT.AGGREGATE all * LOAD *", "FT.DROP all"],
    ];

    private static readonly Lazy<List<List<RouteStep>>> Scripts =
        new(static () => [.. RouteScenario.Small.Select(static scenario => scenario.Steps), .. Attempts.Select(RouteScenario.StepsOf)]);

    [HeavyTheory]
    [InlineData(Sent.Alone)]
    [InlineData(Sent.WithoutLease)]
    [InlineData(Sent.InMulti)]
    [InlineData(Sent.InMulti | Sent.AfterWrite)]
    [InlineData(Sent.InMulti | Sent.AfterLongRead)]
    [InlineData(Sent.InScript)]
    [InlineData(Sent.InReadOnlyScript)]
    [InlineData(Sent.InScript | Sent.InMulti)]
    public void Commands_reveal_and_change_only_what_they_do_in_Redis(Sent route)
    {
        using var probe = new ForeignKeyProbe(route);

        foreach (var steps in Scripts.Value)
        {
            probe.Begin(steps);
            foreach (var step in steps.Where(static step => step.Command is not null))
                probe.Play(step);
            probe.Listen(steps[^1].Command?.Name ?? "");
        }

        Assert.Equal(AsInRedis, probe.Findings);
    }

    [Theory]
    [InlineData(Sent.Alone)]
    [InlineData(Sent.InScript)]
    public void No_argument_can_name_a_foreign_key(Sent route)
    {
        using var probe = new ForeignKeyProbe(route);

        foreach (var scenario in RouteScenario.Small)
        {
            if (scenario.Steps.Find(step => scenario.IsSubject(step) && !step.Replies[0].IsError) is not { } subject)
                continue;
            probe.Begin(scenario.Steps);
            foreach (var step in scenario.Steps.TakeWhile(step => step != subject).Where(static step => step.Command is not null))
                probe.Play(step);
            foreach (var word in ForeignKeyProbe.KnownKeys.Append("akkakv:changes"))
                probe.PlayWith(subject, word);
        }

        Assert.Empty(probe.Findings.Except(AsInRedis));
    }
}
