using System.Collections.Concurrent;

namespace AkkaKv.Verification.Tests;

/// <summary>Tests how the workload finds out whether a store has documents, filters and sketches, and keeps them.</summary>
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

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition()) await Task.Delay(10, deadline.Token);
    }

    /// <summary>Refuses every command, and records its name.</summary>
    private sealed class RefusingStore : ICommandClient
    {
        public required string RefusalOfModules { get; set; }

        public string? RefusalOfCounts { get; init; }

        public ConcurrentDictionary<string, bool> Commands { get; } = [];

        public Task<Outcome> ExecuteAsync(params string[] command)
        {
            Commands[command[0]] = true;
            var refusal = command[0] switch
            {
                "CMS.INCRBY" or "CMS.QUERY" when RefusalOfCounts is not null => RefusalOfCounts,
                var name => name.Contains('.') ? RefusalOfModules : "LOADING",
            };
            return Task.FromResult(new Outcome(OutcomeKind.Refused, null, refusal));
        }

        public void Dispose()
        {
        }
    }
}
