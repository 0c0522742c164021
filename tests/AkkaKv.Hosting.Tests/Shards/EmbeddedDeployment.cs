using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Tests.Shards;

/// <summary>Embedded single-server stores, which become shards in the order in which they are started.</summary>
internal sealed class EmbeddedDeployment : EmbeddedServers
{
    public ShardState StateOf(int shard) => this[shard].View.State.Shard!;

    public ShardListing ListingOf(int shard) => this[shard].Gateway.Gateway!.Topology.OwnListing!;

    /// <summary>Starts stores, and joins them into one deployment.</summary>
    public async Task StartAsync(
        int shards, Func<int, KeyValueStoreOptions, KeyValueStoreOptions>? configure = null, Func<Task>? beforeJoining = null)
    {
        await StartStoresAsync(shards, configure);
        await (beforeJoining?.Invoke() ?? Task.CompletedTask);
        await JoinShardsAsync(shards);
    }

    /// <summary>Restarts a shard's server on an empty directory.</summary>
    public Task EmptyAsync(int shard, TimeSpan bootstrapDelay) => RestartAsync(shard, options =>
    {
        Directory.Delete(options.DataDirectory, recursive: true);
        return Task.FromResult(options with { BootstrapDelay = bootstrapDelay });
    });

    /// <summary>Stops a shard's server, and starts it with the options that a step returns meanwhile.</summary>
    public async Task RestartAsync(int shard, Func<KeyValueStoreOptions, Task<KeyValueStoreOptions>> whileDown)
    {
        var options = this[shard].Options;
        await StopAsync(shard);
        await StartAsync(await whileDown(options), shard);
    }

    /// <summary>Changes the plan, and waits until all shards know that it has been executed.</summary>
    public async Task PlanAsync(params CommandArgument[] arguments)
    {
        await this[0].ExecuteAsync("SHARD", arguments);
        var version = StateOf(0).Directory.Plan.Version;
        await EachAsync(shard => StateOf(shard) is var state && (state.Listing.IsRemoved
            || (state is { IsMoving: false, Directory.Misplaced.IsEmpty: true } && state.Directory.Plan.Version == version)));
    }

    /// <summary>Sends a command over a link, until it has a reply.</summary>
    public async Task<RespValue> CallAsync(int from, int to, OwnedRequest request)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        while (true)
        {
            var reply = new TaskCompletionSource<RespValue?>(TaskCreationOptions.RunContinuationsAsynchronously);
            this[from].Gateway.Gateway!.Settings.ShardLinks!.Call(to, request, reply.SetResult);
            if (await reply.Task.WaitAsync(timeout.Token) is { } value) return value;
        }
    }

    public RawClient Connect(int shard) => new(this[shard].Options.Self.ClientPort);

    public Task EachAsync(Func<int, bool> condition) => Wait.UntilAsync(() => Running.All(condition));
}
