using System.Collections.Concurrent;

namespace AkkaKv.Verification.Tests;

/// <summary>Tests how the workload finds out whether a store has documents, filters and sketches.</summary>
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

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition()) await Task.Delay(10, deadline.Token);
    }

    /// <summary>Refuses every command, and records its name.</summary>
    private sealed class RefusingStore : ICommandClient
    {
        public required string RefusalOfModules { get; set; }

        public ConcurrentDictionary<string, bool> Commands { get; } = [];

        public Task<Outcome> ExecuteAsync(params string[] command)
        {
            Commands[command[0]] = true;
            return Task.FromResult(new Outcome(OutcomeKind.Refused, null, command[0].Contains('.') ? RefusalOfModules : "LOADING"));
        }

        public void Dispose()
        {
        }
    }
}
