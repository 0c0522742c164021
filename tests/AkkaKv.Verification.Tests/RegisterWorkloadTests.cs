using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Verification.Tests;

/// <summary>Tests how the workload finds out whether a store has documents, filters, sketches and search, and keeps them.</summary>
public sealed class RegisterWorkloadTests
{
    [Theory]
    [InlineData("ERR unknown command 'JSON.SET', with args beginning with: 'key'")]
    [InlineData("TRYAGAIN the cluster is being upgraded: 'json.set' works as soon as all servers have the new version")]
    [InlineData("NOPERM User tester has no permissions to run the 'json.set' command")]
    public async Task Module_types_are_used_only_once_their_keys_exist(string refusal)
    {
        var store = new RefusingStore { RefusalOfModules = refusal };
        await using var workload = new RegisterWorkload(_ => [store], "test", clients: 8, seed: 1);

        await UntilAsync(() => workload.UncheckedTypesReason == refusal && store.Commands.ContainsKey("XADD"));
        Assert.DoesNotContain(workload.Histories, static key => key.Type is ModuleKeyType);
        Assert.DoesNotContain("JSON.GET", store.Commands.Keys);

        store.RefusalOfModules = "ERR item exists";
        await UntilAsync(() => store.Commands.ContainsKey("JSON.GET"));
        Assert.Contains(workload.Histories, static key => key.Type is ModuleKeyType);
    }

    [Fact]
    public async Task Sketch_that_is_lost_after_its_creation_is_a_violation()
    {
        var store = new RefusingStore { RefusalOfModules = "ERR item exists", RefusalOfCounts = "CMS: key does not exist" };
        await using var workload = new RegisterWorkload(_ => [store], "test", clients: 32, seed: 1);
        await UntilAsync(() => store.Commands.ContainsKey("CMS.INCRBY"));
        await workload.StopAsync();
        var report = new HistoryReport();

        report.Check([.. workload.Histories.SelectMany(static key => key.Operations)]);

        Assert.Contains(ModuleKeyType.NoKey, Assert.Single(report.Violations), StringComparison.Ordinal);
        Assert.True(HistoryCheck.RetryAsync(store, "CMS.QUERY", "key", "item").IsCompleted, "A final read must not wait for the key.");
    }

    [Theory]
    [InlineData("FT.SEARCH", "ERR unknown command 'FT.SEARCH', with args beginning with: 'index'")]
    [InlineData("FT.SEARCH", "TRYAGAIN the cluster is being upgraded: 'ft.search' works as soon as all servers have the new version")]
    [InlineData("FT.DROPINDEX", "NOPERM User tester has no permissions to run the 'ft.dropindex' command")]
    public async Task No_index_is_created_unless_it_can_be_queried_and_dropped(string command, string refusal)
    {
        var store = new RefusingStore { RefusalOfModules = "Unknown Index name", Refusals = { [command] = refusal } };
        await using var workload = new RegisterWorkload(_ => [store], "test", clients: 16, seed: 1, searches: true);

        await UntilAsync(() => workload.UncheckedSearchReason == refusal);
        await workload.StopAsync();

        Assert.DoesNotContain("FT.CREATE", store.Commands.Keys);
        Assert.Null(workload.Index);
        Assert.Null(workload.UncheckedTypesReason);
    }

    [Theory]
    [InlineData("FT.CREATE", "ERR a store can have 10000 indexes and aliases")]
    [InlineData("HSET", "NOPERM User tester has no permissions to run the 'hset' command")]
    [InlineData("FT.SEARCH", "LOADING the index 'test' is being built")]
    public async Task Search_is_reported_as_unchecked_until_a_query_has_followed_a_write(string command, string refusal)
    {
        var store = new SearchStore(refusal) { Refused = command };
        await using var workload = new RegisterWorkload(_ => [store], "test", clients: 32, seed: 1, searches: true);

        await UntilAsync(() => workload.UncheckedSearchReason == refusal && store.Refusals > 10);

        store.Refused = null;
        await UntilAsync(() => workload.UncheckedSearchReason is null);
    }

    [Theory]
    [InlineData("*1|:0|", null)]
    [InlineData("*4|:1|+key|+$v1|*2|+value|+v1|", "v1")]
    [InlineData("*4|:1|+key|+$v1|*2|+value|+v2|", "[1, key, $v1, [value, v2]]")]
    [InlineData("*1|:1|", "[1]")]
    public void Query_reads_a_value_only_if_the_index_and_the_hash_agree(string reply, string? output)
    {
        new ReplyReader().Read(Encoding.ASCII.GetBytes(reply.Replace("|", "\r\n", StringComparison.Ordinal)), out var value, out _);

        Assert.Equal(output, SearchKeyType.Instance.Output(OperationKind.Get, value!));
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition()) await Task.Delay(10, deadline.Token);
    }

    /// <summary>Accepts the commands of a <see cref="SearchKeyType"/> except for one, and refuses all others.</summary>
    private sealed class SearchStore(string refusal) : ICommandClient
    {
        private int _refusals;

        public required string? Refused { get; set; }

        /// <summary>How often the <see cref="Refused"/> command was sent.</summary>
        public int Refusals => Volatile.Read(ref _refusals);

        public Task<Outcome> ExecuteAsync(params string[] command)
        {
            var error = refusal;
            if (command[0] != Refused || command[1].EndsWith("absent", StringComparison.Ordinal))
                error = command[0] is "FT.CREATE" or "FT.SEARCH" or "FT.DROPINDEX" or "HSET" or "DEL" ? "" : "LOADING";
            else
                Interlocked.Increment(ref _refusals);
            new ReplyReader().Read("*1\r\n:0\r\n"u8.ToArray(), out var reply, out _);
            return Task.FromResult(new Outcome(error == "" ? OutcomeKind.Done : OutcomeKind.Refused, reply, error));
        }

        public void Dispose()
        {
        }
    }

    /// <summary>Refuses every command, and records its name.</summary>
    private sealed class RefusingStore : ICommandClient
    {
        public required string RefusalOfModules { get; set; }

        public string? RefusalOfCounts { get; init; }

        /// <summary>The refusals of single commands, by name.</summary>
        public Dictionary<string, string> Refusals { get; } = [];

        public ConcurrentDictionary<string, bool> Commands { get; } = [];

        public Task<Outcome> ExecuteAsync(params string[] command)
        {
            Commands[command[0]] = true;
            var refusal = command[0] switch
            {
                "CMS.INCRBY" or "CMS.QUERY" when RefusalOfCounts is not null => RefusalOfCounts,
                var name when Refusals.TryGetValue(name, out var own) => own,
                var name => name.Contains('.') ? RefusalOfModules : "LOADING",
            };
            return Task.FromResult(new Outcome(OutcomeKind.Refused, null, refusal));
        }

        public void Dispose()
        {
        }
    }
}
