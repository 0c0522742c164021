using AkkaKv.Hosting;

namespace AkkaKv.Persistence.Tests;

public sealed class JournalTests(SharedStore shared) : PersistenceTest(shared)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Long_history_is_written_replayed_and_deleted_in_pages(bool isInProcess)
    {
        var app = await StartAsync(isInProcess: isInProcess);
        object[] events = [.. Enumerable.Range(1, 1600).Select(number => $"{number}")];
        var actor = app.Spawn("}{ä 1");

        Assert.EndsWith("stored 1600", await actor.PersistAsync([.. events.Select(text => $"{text}#red")]), StringComparison.Ordinal);
        Assert.Equal(events, (await app.Spawn("}{ä 1").Recovery).Events);
        Assert.Equal(4, Network.Commands.Count(command => command == "XRANGE"));

        Assert.Equal("deleted", await actor.DeleteAsync(1598));
        Assert.Equal("1599 1600 @1600", await app.Spawn("}{ä 1").RecoveredAsync());
        Assert.Equal(2, (await Store.ExecuteAsync("XLEN", [Key("tag:red")])).AsInt64());
        Assert.Equal(2, (await Store.ExecuteAsync("XLEN", [Key("all")])).AsInt64());
    }

    [Fact]
    public async Task Pages_of_large_events_are_short()
    {
        var app = await StartAsync();
        object[] events = [.. Enumerable.Range(1, 9).Select(number => Enumerable.Repeat((byte)number, 1_000_000).ToArray())];
        await app.Spawn().PersistAsync(events);

        var recovered = (await app.Spawn().Recovery).Events;
        var queried = await app.ToArrayAsync(app.Queries.CurrentAllEvents(null));

        Assert.Equal(events.AsEnumerable(), recovered, AreSameBytes);
        Assert.Equal(events, queried.Select(envelope => envelope.Event), AreSameBytes);
        Assert.Equal(3 + 1 + 3, Network.Commands.Count(command => command == "XRANGE"));

        static bool AreSameBytes(object first, object second) => ((byte[])first).AsSpan().SequenceEqual((byte[])second);
    }

    [Fact]
    public async Task Second_writer_is_refused_with_its_whole_batch()
    {
        var app = await StartAsync();
        Recorder first = app.Spawn(), second = (await StartAsync()).Spawn();
        await second.Recovery;
        await first.PersistAsync([.. Enumerable.Repeat("x", 500)]);

        // The second request of this batch would begin with the sequence number that the journal expects.
        var outcome = await second.PersistAsync([.. Enumerable.Repeat("y", 501)]);

        Assert.StartsWith("failed 1: The journal refused sequence number 1 of 'a', whose highest is 500.", outcome);
        Assert.Equal("stored 501", await first.PersistAsync("x"));
        Assert.Equal(Enumerable.Repeat("x", 501), (await app.Spawn().Recovery).Events);
    }

    [Fact]
    public async Task Rejected_writes_use_up_their_sequence_numbers_and_are_never_replayed()
    {
        var app = await StartAsync();
        var actor = app.Spawn();

        Assert.Equal("rejected 1", await actor.PersistAsync(new Unserializable()));
        Assert.Equal("@1", await app.Spawn().RecoveredAsync());
        Assert.Empty(await app.ToArrayAsync(app.Queries.CurrentPersistenceIds()));
        Assert.Equal(
            "stored 2, rejected 3, rejected 4, stored 5, rejected 6",
            await actor.PersistAsync("x", new object[] { "lost", new Unserializable() }, "y", new byte[1024 * 1024]));
        Assert.Equal("stored 7", await actor.PersistAsync("z"));

        Assert.Equal("x y z @7", await app.Spawn().RecoveredAsync());
        Assert.Equal("1=x 2=y 3=z", await app.EventsAsync(app.Queries.CurrentAllEvents(null)));
    }

    [Fact]
    public async Task Rejected_write_of_a_second_writer_is_a_failure()
    {
        var app = await StartAsync();
        Recorder first = app.Spawn(), second = app.Spawn();
        await second.Recovery;
        await first.PersistAsync("x");

        Assert.StartsWith("failed 1: The journal refused", await second.PersistAsync(new Unserializable()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exception_from_an_event_adapter_stores_nothing()
    {
        var app = await StartAsync();

        Assert.Equal("failed 1: The adapter has a bug.", await app.Spawn().PersistAsync("x", "bug"));
        Assert.Equal("@0", await app.Spawn().RecoveredAsync());
        Assert.Equal("rejected 1", await app.Spawn().PersistAsync("null"));
    }

    [Fact]
    public async Task Deleting_everything_keeps_the_highest_sequence_number()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync("x#red", "y");

        Assert.Equal("deleted", await actor.DeleteAsync(2));

        var next = app.Spawn();
        Assert.Equal("@2", await next.RecoveredAsync());
        Assert.Equal("stored 3", await next.PersistAsync("z"));
        Assert.Equal(0, (await Store.ExecuteAsync("EXISTS", [Key("tag:red")])).AsInt64());
    }

    [Fact]
    public async Task Deletion_takes_smaller_steps_if_the_store_lacks_memory_for_one()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync([.. Enumerable.Range(1, 9).Select(number => $"{number}#red#t{number}")]);
        var scripts = 0;
        Network.OnWrite(deliver => ++scripts <= 2 ? throw KeyValueStoreException.FromError("OOM the command needs more") : deliver());

        Assert.Equal("deleted", await actor.DeleteAsync(8));

        Assert.Equal("9 @9", await app.Spawn().RecoveredAsync());
        Assert.Equal(1, (await Store.ExecuteAsync("XLEN", [Key("tag:red")])).AsInt64());
        Assert.Equal(0, (await Store.ExecuteAsync("EXISTS", [Key("tag:t1"), Key("tag:t3"), Key("tag:t8")])).AsInt64());
    }

    [Fact]
    public async Task Full_store_fails_writes_without_a_trace_and_still_recovers_and_deletes()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync("x#red", "y#red");
        await app.SnapshotAsync(1);
        await app.SnapshotAsync(2);
        await Store.PutAsync(Name, new byte[2 * 1024 * 1024]);
        await Store.ExecuteAsync("SCRIPT", ["FLUSH"]);

        await WithParameterAsync("maxmemory", "1mb", "0", async () =>
        {
            await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => Store.IncrementAsync($"{Name}:probe")) is not null);
            Assert.StartsWith("failed 3: OOM", await actor.PersistAsync("lost#red"), StringComparison.Ordinal);
            Assert.Equal("deleted", await app.Spawn().DeleteAsync(1));
            await app.DeleteSnapshotsAsync(2, 2);
            Assert.Equal("s1 y @2", await app.Spawn().RecoveredAsync());
            await app.DeleteSnapshotsAsync(1, 1);
            Assert.Equal("y @2", await app.Spawn().RecoveredAsync());
        });

        await Wait.UntilAsync(async () => await app.Spawn().PersistAsync("z#red") == "stored 3");
        Assert.Equal("2=y 3=z", await app.EventsAsync(app.Queries.CurrentEventsByTag("red", null)));
    }

    [Fact]
    public async Task Index_key_of_another_type_fails_the_write_before_any_change()
    {
        var app = await StartAsync();
        await Store.PutStringAsync(Key("tag:red"), "text");

        Assert.StartsWith("failed 1: WRONGTYPE", await app.Spawn().PersistAsync("x", "y#red"), StringComparison.Ordinal);
        Assert.Equal([Key("tag:red")], await Store.ListKeysAsync(Key("")).ToArrayAsync());
    }

    [Theory]
    [InlineData("state")]
    [InlineData("events:a")]
    public async Task Lost_key_fails_recoveries_and_writes(string key)
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync("x");

        await Store.DeleteAsync(Key(key));

        var message = $"the key '{Key(key)}' was deleted or evicted";
        Assert.Contains(message, (await Assert.ThrowsAsync<InvalidDataException>(app.Spawn().RecoveredAsync)).Message);
        Assert.Contains(message, await actor.PersistAsync("y"));
    }
}
