namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>
/// Ends a real server by a command or an index, at every start, and follows the printed advice. <see cref="TroubleshootingTests"/> blocks
/// three servers.
/// </summary>
public sealed class PoisonAdviceTests : IDisposable
{
    private readonly ProcessCluster _cluster = new(1, $"{PoisonedStore.Settings}, {Patience.SingleServer}");
    private readonly PoisonedStore _store;

    public PoisonAdviceTests() => _store = new PoisonedStore(_cluster);

    private ServerUnderTest Server => _cluster[1];

    public void Dispose() => _cluster.Dispose();

    [HeavyFact]
    public async Task Server_that_a_command_ends_names_a_recovery_that_keeps_the_rest_of_the_entry()
    {
        await _store.StartAsync();

        var advice = await ExpectDeathAsync("INCR count", "POISON key throw", "INCR count");

        Assert.Contains("at the command POISON", advice);
        Assert.Contains("\n  POISON 'key' 'throw'", await _store.RecoverAsync(advice));
        await ExpectDataAsync(count: 2);
    }

    [HeavyFact]
    public async Task Command_that_exhausts_the_heap_is_skipped_in_the_same_heap_and_no_larger_one_is_advised()
    {
        await _store.StartAsync();
        await ExpectDeathAsync("INCR count", "POISON key memory");

        var advice = await ExpectDeathAtStartAsync();

        Assert.Matches(@"^Out of memory: .* was being replayed, at the command POISON\.", advice);
        Assert.DoesNotContain("heap of", advice);
        await _store.RecoverAsync(advice);
        await ExpectDataAsync(count: 1);
    }

    [HeavyTheory]
    [InlineData("stack")]
    [InlineData("kill")]
    public async Task Death_that_no_handler_sees_is_named_at_a_later_start(string kind)
    {
        await _store.StartAsync();
        await ExpectDeathAsync("INCR count", $"POISON key {kind}", "INCR count");
        await ExpectDeathAtStartAsync();

        await ExpectDeathAtStartAsync();

        await _store.RecoverAsync(Server.LogLinesWith("This server ended while it was applying")[^1]);
        await ExpectDataAsync(count: 2);
        Assert.DoesNotContain("This server ended", Server.Process.Output);
    }

    [HeavyFact]
    public async Task Recovery_passes_over_retries_and_names_each_further_command_that_ends_or_blocks_it()
    {
        await _store.StartAsync();
        string[] kinds = ["throw", "throw", "memory", "throw", "kill", "endless", "memory"];
        var advice = await ExpectDeathAsync([.. kinds.SelectMany(static kind => new[] { $"POISON key {kind}", "INCR count" })]);

        advice = await _store.RunAsync([.. PoisonedStore.QuotedIn(advice, "recover"), "--yes"], exitCode: 1);
        Assert.Contains("The heap ran out, although the data fits", advice);
        var killed = PoisonedStore.QuotedIn(advice, "recover");
        await _store.RunAsync(killed, exitCode: 137);
        advice = await _store.RunAsync(killed, exitCode: 137);
        using (var blocked = _store.Begin(PoisonedStore.QuotedIn(advice, "recover")))
        {
            await blocked.WaitForOutputAsync("The replay has been applying");
            advice = blocked.Output;
        }

        Assert.Empty(Directory.GetDirectories(Server.DataDirectory, "before-recovery-*"));
        Assert.Contains("Its retries will be left out too", await _store.RecoverAsync(advice));
        await ExpectDataAsync(kinds.Length);
    }

    /// <summary>The query in the log builds the index during each replay, so the document reaches it even if no build is begun.</summary>
    [HeavyFact]
    public async Task Index_that_ends_the_server_is_dropped_while_indexing_is_off_and_its_documents_stay()
    {
        await _store.StartAsync();
        using (var client = Operator.LogIn(Server))
        {
            client.Require("FT.CREATE", "idx:docs", "PREFIX", "1", "doc:", "FILTER", "@kind == 'a'", "SCHEMA", "kind", "TAG");
            client.RequireAll([["MULTI"], ["INCR", "count"], ["FT.SEARCH", "idx:docs", "*"], ["EXEC"], ["POISON", "idx:docs", "index"]]);
        }

        await ExpectDeathAsync("HSET doc:1 kind a");
        var advice = await ExpectDeathAtStartAsync();
        Assert.Contains("(AKKAKV_INDEXING) set to off", advice);

        Server.Environment["AKKAKV_INDEXING"] = "off";
        await _cluster.StartAllAsync();
        await _store.RunAsync(["--servers", Server.Address, .. PoisonedStore.QuotedIn(advice, "FT.DROPINDEX")]);
        await _store.RunAsync(["--servers", Server.Address, .. PoisonedStore.QuotedIn(advice, "BGREWRITEAOF")]);
        await Server.Process.WaitForOutputAsync("The requested snapshot is written");
        await Server.StopCleanlyAsync();
        Server.Environment.Remove("AKKAKV_INDEXING");
        await _cluster.StartAllAsync();

        await ExpectDataAsync(count: 1);
        using var reader = Operator.LogIn(Server);
        Assert.Equal("a", reader.Require("HGET", "doc:1", "kind").Text);
    }

    private async Task<string> ExpectDeathAsync(params string[] commands)
    {
        using var client = PoisonedStore.Send(Server, commands);
        Assert.NotEqual(0, await Server.WaitForExitAsync());
        return Server.Process.Errors;
    }

    private async Task<string> ExpectDeathAtStartAsync()
    {
        Server.Start();
        Assert.NotEqual(0, await Server.WaitForExitAsync());
        return Server.Process.Errors;
    }

    private async Task ExpectDataAsync(int count)
    {
        await new Operator(_cluster, []).ExpectIntactAsync(Server);
        using var client = Operator.LogIn(Server);
        Assert.Equal([$"{count}", ":0"], client.Ask("GET count", "EXISTS key"));
    }
}
