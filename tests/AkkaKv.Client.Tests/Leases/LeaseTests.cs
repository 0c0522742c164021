using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Coordination;
using Akka.Event;
using Akka.Hosting;
using AkkaKv.Coordination;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Client.Tests;

/// <summary>The contract of Akka.Coordination, and the lease's configuration.</summary>
[Collection(nameof(WithSeparateStore))]
public sealed class LeaseTests(SeparateStore separate)
{
    [Fact]
    public async Task Lease_has_one_owner_and_calls_take_effect_in_order()
    {
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(separate.LeaseOptions()));
        var (mine, yours) = (LeaseOf(node, "ordered", "me"), LeaseOf(node, "ordered", "you"));
        var losses = 0;

        Assert.All(await Task.WhenAll(mine.Release(), mine.Acquire(_ => losses++), mine.Acquire()), Assert.True);
        var token = mine.FencingToken;
        Assert.Equal((false, true), (await yours.Acquire(), await yours.Release()));
        Assert.Equal((true, false), (mine.CheckLease(), yours.CheckLease()));

        await Task.WhenAll(mine.Release(), mine.Acquire(_ => losses++), mine.Release());
        Assert.True(await yours.Acquire());
        Assert.Equal((false, null, 0), (mine.CheckLease(), mine.FencingToken, losses));
        Assert.True(yours.FencingToken > token);
    }

    [Fact]
    public async Task Lost_lease_is_reported_with_its_cause_and_can_be_acquired_again()
    {
        await using var node = await TestNode.StartAsync(akka => akka
            .AddHocon("akka.coordination.lease.akkakv.key-prefix = \"custom/\"", HoconAddMode.Prepend)
            .WithAkkaKvLease(separate.LeaseOptions()));
        var lease = LeaseOf(node, "deleted", "me");
        var lost = new TaskCompletionSource<Exception?>();
        Assert.True(await lease.Acquire(lost.SetResult));

        Assert.True(await separate.Store.DeleteAsync("custom/deleted"));

        Assert.Contains("was deleted", (await lost.Task.WaitAsync(Wait.Timeout))!.InnerException!.Message, StringComparison.Ordinal);
        Assert.False(lease.CheckLease());
        Assert.True(await lease.Acquire());
    }

    [Fact]
    public async Task Callback_may_be_null_or_fail()
    {
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(separate.LeaseOptions()));
        var (silent, failing) = (LeaseOf(node, "silent", "me"), LeaseOf(node, "failing", "me"));
        var logged = new TaskCompletionSource<Error>(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = node.System.ActorOf(actor => actor.Receive<Error>((error, _) => logged.TrySetResult(error)));
        node.System.EventStream.Subscribe(listener, typeof(Error));
        Assert.True(await silent.Acquire(null!) && await failing.Acquire(_ => throw new InvalidOperationException("on purpose")));

        await separate.Store.DeleteAsync("akkakv:lease:silent");
        await Wait.UntilAsync(() => !silent.CheckLease());
        await separate.Store.DeleteAsync("akkakv:lease:failing");

        Assert.Equal("on purpose", (await logged.Task.WaitAsync(Wait.Timeout)).Cause.Message);
    }

    [Fact]
    public async Task Lease_follows_its_slot_and_leaves_a_frozen_server()
    {
        using MockServer source = new(), primary = new(), replica = new(), unlisted = new();
        var options = new AkkaKvLeaseOptions
        {
            ConnectionString = $"{source.Address},{primary.Address},{replica.Address}",
            HeartbeatTimeout = TimeSpan.FromMinutes(10),
            HeartbeatInterval = TimeSpan.FromMilliseconds(20),
            OperationTimeout = Wait.Timeout,
        };
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(options));
        var lease = LeaseOf(node, "moving", "me");
        source.Reply = replica.Reply = $"-MOVED 1 {primary.Address}";
        Assert.True(await lease.Acquire());

        // The source still names the frozen primary.
        (primary.Reply, replica.Reply) = (null, ":1");
        await Wait.UntilAsync(() => replica.Requests > 5);
        replica.Reply = $"-MOVED 1 {unlisted.Address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)}";
        await Wait.UntilAsync(() => unlisted.Requests > 5);

        Assert.True(lease.CheckLease());
    }

    [Fact]
    public async Task Shutdown_waits_for_a_release_that_is_under_way()
    {
        using var server = new MockServer();
        var options = new AkkaKvLeaseOptions { ConnectionString = server.Address, OperationTimeout = Wait.Timeout };
        await using var node = await TestNode.StartAsync(akka => akka
            .AddHocon("akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout = 2m", HoconAddMode.Prepend)
            .WithAkkaKvLease(options));
        var lease = LeaseOf(node, "released", "me");
        Assert.True(await lease.Acquire());
        server.Reply = "-TRYAGAIN there is no leader";

        var release = lease.Release();
        var shutdown = CoordinatedShutdown.Get(node.System).Run(CoordinatedShutdown.ClrExitReason.Instance);
        var requests = server.Requests;
        await Wait.UntilAsync(() => server.Requests > requests + 5 || shutdown.IsCompleted);
        server.Reply = ":1";

        Assert.True(await release);
        await shutdown;
    }

    [Fact]
    public void Second_set_of_options_must_equal_the_first()
    {
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), TestNode.SystemName);
        akka.WithAkkaKvLease(separate.LeaseOptions()).WithAkkaKvLease(separate.LeaseOptions());

        var refusal = Assert.Throws<ArgumentException>(() => akka.WithAkkaKvLease(separate.LeaseOptions(heartbeatSeconds: 5)));

        Assert.Contains("another HeartbeatTimeout", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_password_fails_the_acquisition_and_names_the_cause()
    {
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(separate.LeaseOptions("password=wrong")));

        var failure = await Assert.ThrowsAsync<LeaseException>(LeaseOf(node, "refused", "me").Acquire);

        Assert.Contains("password", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Timeout_names_what_the_servers_have_replied()
    {
        using var server = new MockServer { Reply = "-NOREPLICAS on purpose" };
        var options = new AkkaKvLeaseOptions { ConnectionString = server.Address, OperationTimeout = TimeSpan.FromMilliseconds(200) };
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(options));

        // The cause is known once the connection is open, which may take longer than one acquisition.
        await Wait.UntilAsync(async () => (await Assert.ThrowsAsync<LeaseTimeoutException>(LeaseOf(node, "late", "me").Acquire))
            .Message.Contains("NOREPLICAS on purpose", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Actor_keeps_the_token_under_which_it_was_started()
    {
        await using var node = await TestNode.StartAsync(akka => akka.WithAkkaKvLease(separate.LeaseOptions()));
        var manager = node.System.ActorOf(
            actor => actor.ReceiveAny((_, context) => context.Sender.Tell(context.ActorOf(ReportToken))), "manager");
        var lease = LeaseOf(node, $"{TestNode.SystemName}-singleton-{manager.Path}", "me");
        Assert.True(await lease.Acquire());
        var (token, first) = (lease.FencingToken, await manager.Ask<IActorRef>("start", Wait.Timeout));

        await lease.Release();
        Assert.Equal(token, await first.Ask<long>("token", Wait.Timeout));
        Assert.True(await lease.Acquire());
        var second = await manager.Ask<IActorRef>("start", Wait.Timeout);

        Assert.Equal(token, await first.Ask<long>("token", Wait.Timeout));
        Assert.Equal(lease.FencingToken, await second.Ask<long>("token", Wait.Timeout));
        var refusal = await node.System.ActorOf(ReportToken).Ask<InvalidOperationException>("token", Wait.Timeout);
        Assert.Contains("LeaseImplementation", refusal.Message, StringComparison.Ordinal);

        static void ReportToken(IActorDsl actor) => actor.ReceiveAny(static (_, context) =>
            context.Sender.Tell((object?)Record.Exception(() => context.GetFencingToken()) ?? context.GetFencingToken()));
    }

    [Fact]
    public async Task Lease_class_of_the_former_assembly_works_without_hosting_and_shares_the_client_of_the_system()
    {
        using var server = new MockServer();
        using var system = ActorSystem.Create("plain", $$"""
            akka.loglevel = ERROR
            former { lease-class = "AkkaKv.Coordination.AkkaKvLease, AkkaKv.Coordination", connection-string = "{{server.Address}}" }
            """);
        var stores = ActorSystemStores.Get(system);
        var client = stores.For(server.Address, null);

        Assert.True(await LeaseProvider.Get(system).GetLease("plain", "former", "me").Acquire());

        Assert.Same(client, stores.For(server.Address, null));
        var refusal = Assert.Throws<InvalidOperationException>(() => stores.For(null, null));
        Assert.Contains("WithKeyValueStore", refusal.Message, StringComparison.Ordinal);
        await system.Terminate();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.ExecuteAsync("PING", [])) is ObjectDisposedException);
    }

    [Fact]
    public void Invalid_options_are_rejected_when_they_are_added()
    {
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), TestNode.SystemName);
        AkkaKvLeaseOptions[] invalid =
        [
            new() { ConnectionString = "" }, new() { ConnectionString = "password=x" }, new() { ConnectionString = "kv,serviceName=x" },
            new() { HeartbeatTimeout = TimeSpan.Zero }, new() { HeartbeatInterval = TimeSpan.FromHours(1) },
            new() { OperationTimeout = TimeSpan.Zero }, new() { OperationTimeout = TimeSpan.MaxValue },
        ];

        Assert.All(invalid, options => Assert.ThrowsAny<ArgumentException>(() => akka.WithAkkaKvLease(options)));
    }

    private static AkkaKvLease LeaseOf(TestNode node, string name, string owner) =>
        (AkkaKvLease)LeaseProvider.Get(node.System).GetLease(name, new AkkaKvLeaseOptions().ConfigPath, owner);
}
