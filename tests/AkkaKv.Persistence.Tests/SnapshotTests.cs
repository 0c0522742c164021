using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence.Tests;

public sealed class SnapshotTests(SharedStore shared) : PersistenceTest(shared)
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private TestApplication _app = null!;

    [Theory]
    [InlineData(true, 12_000_000)]
    [InlineData(false, 12_000_000)]
    [InlineData(false, (64 * 1024) - 5)]
    public async Task Snapshot_may_exceed_the_largest_value_of_the_store(bool isInProcess, int bytes)
    {
        _app = await StartAsync(isInProcess: isInProcess);
        var state = new byte[bytes];
        new Random(TestScope.Seed).NextBytes(state);

        Assert.IsType<SaveSnapshotSuccess>(await SaveAsync(1, state));

        var loaded = (byte[])(await LoadAsync())!.Snapshot;
        Assert.True(state.AsSpan().SequenceEqual(loaded));
        Assert.IsType<DeleteSnapshotsSuccess>(await AskAsync(new DeleteSnapshots("a", SnapshotSelectionCriteria.Latest)));
        Assert.Equal(0, (await Store.ExecuteAsync("EXISTS", [$"akkakv:snapshots:{Name}:a"])).AsInt64());
    }

    [Fact]
    public async Task Criteria_select_by_sequence_number_and_time()
    {
        _app = await StartAsync();
        foreach (var number in new[] { 9, 10, 11, 12 })
            await SaveAsync(number, $"s{number}", Noon.AddMinutes(number));
        await SaveAsync(12, "again", Noon.AddMinutes(12));

        Assert.Equal(new SelectedSnapshot(new("a", 12, Noon.AddMinutes(12)), "again"), await LoadAsync());
        Assert.Equal("s10", (await LoadAsync(new(10)))!.Snapshot);
        Assert.Equal("s9", (await LoadAsync(new(12, Noon.AddMinutes(9.5))))!.Snapshot);
        Assert.Null(await LoadAsync(new(11, DateTime.MaxValue, 0, Noon.AddMinutes(11.5))));
        Assert.Null(await LoadAsync(new(12, Noon.AddMinutes(10), 11)));

        await AskAsync(new DeleteSnapshot(new("a", 12, Noon)));
        Assert.Equal(4, await CountPartsAsync());
        await AskAsync(new DeleteSnapshot(new("a", 12, DateTime.MinValue)));
        await AskAsync(new DeleteSnapshots("a", new(11, DateTime.MaxValue, 10)));
        Assert.Equal("s9", (await LoadAsync())!.Snapshot);
    }

    [Fact]
    public async Task Failed_save_is_invisible_and_is_cleaned_up_without_the_snapshot_that_it_would_replace()
    {
        _app = await StartAsync();
        await SaveAsync(1, "good");
        var (requests, cleanup) = (0, new TaskCompletionSource());
        Network.OnWrite(async deliver =>
        {
            if (++requests > 2)
                await cleanup.Task;
            return requests == 2 ? throw KeyValueStoreException.FromError("OOM full") : await deliver();
        });

        Assert.IsType<SaveSnapshotFailure>(await SaveAsync(1, new byte[1_000_000], Noon.AddDays(1)));

        Assert.True(await CountPartsAsync() > 1);
        Assert.Equal("good @1", await (await StartAsync()).Spawn().RecoveredAsync());
        cleanup.SetResult();
        Assert.Equal("good", (await LoadAsync())!.Snapshot);
        Assert.Equal(1, await CountPartsAsync());
    }

    [Fact]
    public async Task Load_starts_over_if_its_snapshot_is_replaced_meanwhile()
    {
        _app = await StartAsync();
        await SaveAsync(1, new byte[1_000_000]);
        var reader = await StartAsync();
        Network.OnCommand = async (command, deliver) =>
        {
            var reply = await deliver();
            if (command == "HMGET")
            {
                Network.OnCommand = null;
                await SaveAsync(1, "new");
            }

            return reply;
        };

        Assert.Equal("new @1", await reader.Spawn().RecoveredAsync());
    }

    [Fact]
    public async Task Actor_recovers_from_its_snapshot_and_the_later_events()
    {
        _app = await StartAsync();
        await _app.Spawn().PersistAsync("x", "y", "z");
        await SaveAsync(2, "xy");

        Assert.Equal("xy z @3", await _app.Spawn().RecoveredAsync());

        // A restore can leave a snapshot that is newer than the events.
        await SaveAsync(5, "ahead");
        Assert.Equal("stored 6", await _app.Spawn().PersistAsync("next"));
        Assert.Equal("ahead next @6", await _app.Spawn().RecoveredAsync());
    }

    [Fact]
    public async Task Saving_and_loading_the_newest_snapshot_list_no_others()
    {
        _app = await StartAsync();
        await SaveAsync(9, "s9");
        await SaveAsync(10, "s10");

        Assert.Equal("s10", (await LoadAsync())!.Snapshot);
        Assert.DoesNotContain("HKEYS", Network.Commands);

        await SaveAsync(2, "late", Noon.AddDays(1));
        Assert.Equal("s10", (await LoadAsync())!.Snapshot);
    }

    private Task<object> AskAsync(object request) => _app.AskSnapshotStoreAsync(request);

    private Task<object> SaveAsync(long sequenceNr, object state, DateTime? time = null) =>
        AskAsync(new SaveSnapshot(new("a", sequenceNr, time ?? Noon), state));

    private async Task<SelectedSnapshot?> LoadAsync(SnapshotSelectionCriteria? criteria = null) => Assert.IsType<LoadSnapshotResult>(
        await AskAsync(new LoadSnapshot("a", criteria ?? SnapshotSelectionCriteria.Latest, long.MaxValue))).Snapshot;

    private async Task<long> CountPartsAsync() =>
        (await Store.ExecuteAsync("HKEYS", [$"akkakv:snapshots:{Name}:a"])).AsList().Count(field => field.AsString() != "newest");
}
