using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client.Tests;

/// <summary>Calls that last while their slots move to another shard.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class SlotMoveTests(SharedStores stores) : IAsyncLifetime, IDisposable
{
    private readonly KeyValueClient _client = SharedStores.ClientOf(stores.Shards[0]);

    public Task InitializeAsync() => Task.WhenAll(stores.Shards.Select(static shard => shard.ExecuteAsync("FLUSHALL", [])));

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Watch_lock_and_blocked_command_follow_their_slot()
    {
        await using var watcher = new Watcher(_client, "{moving}value");
        var options = new LockOptions { Duration = TimeSpan.FromHours(1), RenewalInterval = TimeSpan.FromSeconds(0.05) };
        var held = await _client.LockAsync("{moving}lock", options);
        for (var move = 1; move <= 2; move++)
        {
            var job = _client.ExecuteAsync("BLPOP", ["{moving}jobs", 0]);
            await stores.MoveAsync("{moving}");

            Assert.Equal(move, await _client.IncrementAsync("{moving}value"));
            await _client.ExecuteAsync("RPUSH", ["{moving}jobs", move]);
            await watcher.WaitForAsync($"{move}");
            Assert.Equal($"[{{moving}}jobs, {move}]", $"{await job.WaitAsync(Wait.Timeout)}");
            Assert.Null(await _client.TryLockAsync("{moving}lock"));
        }

        Assert.True(held.IsHeld);
        await held.ReleaseAsync();
        await using var next = await _client.TryLockAsync("{moving}lock");
        Assert.True(next!.FencingToken > held.FencingToken);
    }

    [Fact]
    public async Task Listing_yields_each_key_once_when_slots_move_between_the_shards_that_it_has_and_has_not_visited()
    {
        var (early, late) = (await TagOfAsync(shard: 0), await TagOfAsync(shard: 1));
        string[] keys = [.. await FillAsync(early, 10), .. await FillAsync(late, 10)];
        var listed = new List<string>();

        await foreach (var key in _client.ListKeysAsync(""))
        {
            listed.Add(key);
            if (listed.Count > 1)
                continue;
            await stores.MoveAsync(early);
            await stores.MoveAsync(late);
        }

        Assert.Equal(keys.Order(), listed.Order());
    }

    [Fact]
    public async Task Listing_resumes_a_slot_that_leaves_before_its_keys_are_yielded_and_fails_otherwise()
    {
        var (large, small) = (await TagOfAsync(shard: 0), await TagOfAsync(shard: 0, skip: 1));
        var keys = await FillAsync(large, 10_000);
        var listed = new List<string>();

        // The second slot is empty during the first page, and the wrapper hides that the store is a client.
        await foreach (var key in new Wrapper(_client).ListKeysAsync(""))
        {
            listed.Add(key);
            if (listed.Count > 1)
                continue;
            await stores.MoveAsync(small);
            keys = [.. keys, .. await FillAsync(small, 10)];
        }

        Assert.Equal(keys.Order(), listed.Order());

        await using var listing = _client.ListKeysAsync(large).GetAsyncEnumerator();
        Assert.True(await listing.MoveNextAsync());
        await stores.MoveAsync(large);
        var failure = await Assert.ThrowsAsync<KeyValueStoreException>(async () =>
        {
            while (await listing.MoveNextAsync())
                Assert.StartsWith(large, listing.Current, StringComparison.Ordinal);
        });
        Assert.True(failure.IsTransient);
    }

    [Fact]
    public async Task Batch_with_keys_of_several_slots_is_rejected()
    {
        var batch = new KeyValueBatch().Put("a", 1).Put("b", 2);

        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _client.CommitAsync(batch));

        Assert.StartsWith("CROSSSLOT", refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsTransient || refused.IsUncertain);
    }

    [Fact]
    public async Task Slot_map_spares_redirections_and_leads_to_a_replica_that_is_not_configured()
    {
        using MockServer source = new(), replica = new();
        var dead = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        source.Reply = $"-MOVED {SharedStores.SlotOf("akkakv:lease:0")} {dead}";
        source.Nodes = $"a {dead}@1 master - 0 0 1 connected 0-16383\nb {replica.Address}@1 slave a 0 0 1 connected\n";
        await using var client = TestClient.Of(source.Address);
        await client.IncrementAsync("akkakv:lease:0");
        await client.IncrementAsync("akkakv:lease:0");
        var redirections = source.Requests;

        for (var i = 1; i <= 10; i++)
            await client.IncrementAsync($"akkakv:lease:{i}");

        Assert.Equal((redirections, 12), (source.Requests, replica.Requests));
    }

    /// <summary>Returns a hash tag of a shard. Slot 0, where a listing begins, stays in shard 0.</summary>
    private async Task<string> TagOfAsync(int shard, int skip = 0) =>
        $"{{{HashSlot.TagFor((await stores.SlotsOfAsync(shard))[^(1 + skip)])}}}";

    private async Task<string[]> FillAsync(string tag, int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"{tag}{i}")];
        await _client.ExecuteAsync("MSET", [.. keys.SelectMany(static key => new CommandArgument[] { key, "" })]);
        return keys;
    }

    private sealed class Wrapper(ICommandExecutor store) : ICommandExecutor
    {
        public Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation) =>
            store.ExecuteAsync(command, arguments, cancellation);
    }
}
