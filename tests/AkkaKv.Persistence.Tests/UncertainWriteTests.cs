using AkkaKv.Hosting;

namespace AkkaKv.Persistence.Tests;

public sealed class UncertainWriteTests(SharedStore shared) : PersistenceTest(shared)
{
    private const string ShortTimeout = "akka.persistence.journal.akkakv.circuit-breaker.call-timeout = 3s";

    [Fact]
    public async Task Lost_requests_lost_replies_and_late_copies_store_each_event_once()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync("0");
        var (attempts, copies) = (0, new List<Func<Task<CommandReply>>>());
        Network.OnWrite(async deliver =>
        {
            copies.Add(deliver);

            // Each write meets another of the first three fates, and succeeds at its next attempt.
            switch (attempts++)
            {
                case 0:
                    throw FaultyNetwork.NoReply();
                case 2:
                    await deliver();
                    throw FaultyNetwork.NoReply();
                case 4:
                    throw KeyValueStoreException.FromError("TRYAGAIN no leader");
                default:
                    return await deliver();
            }
        });

        Assert.Equal("stored 2", await actor.PersistAsync("1"));
        Assert.Equal("stored 3, rejected 4, stored 5", await actor.PersistAsync("2", new Unserializable(), "3"));
        Assert.Equal("stored 6", await actor.PersistAsync("4"));
        Assert.Equal(6, attempts);
        await Task.WhenAll(copies.Select(deliver => deliver()));

        Assert.Equal("0 1 2 3 4 @6", await app.Spawn().RecoveredAsync());
        Assert.Equal("1=0 2=1 3=2 4=3 5=4", await app.EventsAsync(app.Queries.CurrentAllEvents(null)));
    }

    [Fact]
    public async Task Unresolved_write_is_a_failure_and_loses_the_race_with_the_next_incarnation()
    {
        var patient = await StartAsync();
        await patient.Spawn().PersistAsync("x");
        var actor = (await StartAsync(ShortTimeout, isInProcess: true)).Spawn();
        await actor.Recovery;
        Func<Task<CommandReply>>? late = null;
        Network.OnWrite(deliver =>
        {
            late = deliver;
            throw FaultyNetwork.NoReply();
        });

        Assert.StartsWith("failed 2: ", await actor.PersistAsync("late"), StringComparison.Ordinal);

        Network.OnCommand = null;
        Assert.Equal("stored 2", await patient.Spawn().PersistAsync("y"));
        await late!();
        Assert.Equal("x y @2", await patient.Spawn().RecoveredAsync());
    }

    [Fact]
    public async Task Timeout_names_the_last_failure()
    {
        Network.OnCommand = (_, _) => throw FaultyNetwork.NoReply();
        var store = new PluginStore(() => Network.Before(Store), TimeSpan.FromMilliseconds(200), new TaskCompletionSource().Task);

        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => store.ExecuteAsync("INFO", ["memory"]));

        Assert.Equal("The store did not confirm INFO within 00:00:00.2000000: UNCERTAIN the connection was lost", timeout.Message);
    }

    [Fact]
    public async Task Lost_reply_is_a_failure_once_another_writer_has_continued()
    {
        var (app, other) = (await StartAsync(), await StartAsync());
        var actor = app.Spawn();
        await actor.PersistAsync("x");
        Network.OnWrite(async deliver =>
        {
            Network.OnCommand = null;
            await deliver();
            await other.Spawn().PersistAsync("z");
            throw FaultyNetwork.NoReply();
        });

        Assert.StartsWith("failed 2: The journal refused", await actor.PersistAsync("y"), StringComparison.Ordinal);
        Assert.Equal("x y z @3", await app.Spawn().RecoveredAsync());
    }

    [Fact]
    public async Task Recovery_waits_for_the_write_of_the_previous_incarnation()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.PersistAsync("x");
        TaskCompletionSource sent = new(), released = new();
        Network.OnWrite(async deliver =>
        {
            sent.TrySetResult();
            await released.Task;
            return await deliver();
        });
        _ = actor.PersistAsync("y");
        await sent.Task.WaitAsync(Wait.Timeout);
        await actor.StopAsync();

        var recovery = app.Spawn().RecoveredAsync();

        // Other persistence ids do not wait, and their recoveries give this one the time to overtake.
        Assert.Equal("@0", await app.Spawn("b").RecoveredAsync());
        Assert.Equal("@0", await app.Spawn("c").RecoveredAsync());
        released.SetResult();
        Assert.Equal("x y @2", await recovery);
    }
}
