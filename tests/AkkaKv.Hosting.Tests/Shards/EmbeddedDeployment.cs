using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting.Tests.Rosters;
using AkkaKv.Resp;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests.Shards;

/// <summary>Embedded single-server stores, which become shards in the order in which they are started.</summary>
internal sealed class EmbeddedDeployment : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-shards-").FullName;
    private readonly List<IHost> _hosts = [];

    public KeyValueStore this[int shard] => _hosts[shard].Services.GetRequiredService<KeyValueStore>();

    public ShardState StateOf(int shard) => this[shard].View.State.Shard!;

    public ShardListing ListingOf(int shard) => this[shard].Gateway.Gateway!.OwnListing!;

    /// <summary>Starts stores, and joins them into one deployment.</summary>
    public async Task StartAsync(
        int shards, Func<int, KeyValueStoreOptions, KeyValueStoreOptions>? configure = null, Func<Task>? beforeJoining = null)
    {
        for (var shard = 0; shard < shards; shard++)
        {
            var options = ApplicationFixture.OptionsFor(Path.Combine(_folder, $"{shard}")) with
            {
                // Long enough to survive the pauses of a loaded machine.
                Lease = TimeSpan.FromSeconds(10),
                RequestTimeout = ApplicationFixture.Timeout,
                ClientThreads = 1,
            };
            _hosts.Add(ApplicationFixture.Build(configure?.Invoke(shard, options) ?? options, null));
        }

        await Task.WhenAll(_hosts.Select(static host => host.StartAsync()));
        await EachAsync(shard => this[shard] is { View.State.Level: FeatureLevel.Current, Gateway.Gateway.OwnListing: not null });
        await (beforeJoining?.Invoke() ?? Task.CompletedTask);
        await this[0].ExecuteAsync("SHARD", ["CREATE", ShardEncoder.Encode(ListingOf(0))]);
        for (var shard = 1; shard < shards; shard++)
        {
            await this[0].ExecuteAsync("SHARD", ["ADD", ShardEncoder.Encode(ListingOf(shard))]);
            await this[shard].ExecuteAsync("SHARD", ["JOIN", shard, ShardEncoder.Encode(StateOf(0).Directory)]);
        }

        await EachAsync(shard => StateOf(shard).Directory.Assignable.Count() == shards);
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
        await StopAsync(_hosts[shard]);
        _hosts[shard] = ApplicationFixture.Build(await whileDown(options), null);
        await _hosts[shard].StartAsync();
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
        using var timeout = new CancellationTokenSource(ApplicationFixture.Timeout);
        while (true)
        {
            var reply = new TaskCompletionSource<RespValue?>(TaskCreationOptions.RunContinuationsAsynchronously);
            this[from].Gateway.Gateway!.Settings.ShardLinks!.Call(to, request, reply.SetResult);
            if (await reply.Task.WaitAsync(timeout.Token) is { } value) return value;
        }
    }

    public Task EachAsync(Func<int, bool> condition) => ChangingCluster.Eventually(() => Enumerable.Range(0, _hosts.Count).All(condition));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(StopAsync));
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task StopAsync(IHost host)
    {
        var store = host.Services.GetRequiredService<KeyValueStore>();
        await host.StopAsync();
        await store.WhenClosed;
        host.Dispose();
    }
}
