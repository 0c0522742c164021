using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace AkkaKv.Actors.Tests.Downing;

/// <summary>
/// The tests simulate a broken connection with the event that remoting would publish. A fake probe reports the state of the process.
/// </summary>
public sealed class DowningActorTests : Akka.TestKit.Xunit2.TestKit
{
    private const string Hocon =
        """
        akka.loglevel = WARNING
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly FakeProbe _probe = new();

    public DowningActorTests()
        : base(Hocon)
    {
    }

    private Address Self => Cluster.Get(Sys).SelfAddress;

    [Fact]
    public async Task Broken_connection_to_a_non_member_is_not_probed()
    {
        var actor = Start();

        actor.Tell(new DisassociatedEvent(Self, Server(2), inbound: false));
        await actor.Ask<ActorIdentity>(new Identify(1), Timeout);

        Assert.Empty(_probe.Probed);
    }

    [Fact]
    public async Task Own_address_is_not_probed()
    {
        await Cluster.Get(Sys).JoinAsync(Self).WaitAsync(Timeout);
        var actor = Start();

        actor.Tell(new DisassociatedEvent(Self, Self, inbound: true));
        await actor.Ask<ActorIdentity>(new Identify(1), Timeout);

        Assert.Empty(_probe.Probed);
    }

    [Fact]
    public async Task Member_is_downed_when_its_process_has_exited()
    {
        var (other, address) = await JoinAnotherAsync();
        _probe.Gone.TryAdd(address, true);

        await BreakAsync(Start(Self), address);

        await AwaitConditionAsync(() => Task.FromResult(!IsUp(address)), Timeout);
        await other.Terminate().WaitAsync(Timeout);
    }

    [Fact]
    public async Task No_member_is_downed_without_a_majority_of_the_configured_servers()
    {
        var (other, address) = await JoinAnotherAsync();
        _probe.Gone.TryAdd(address, true);
        var actor = Start(Self, address, Server(3));

        await BreakAsync(actor, address);

        // The first probe's result is handled before the second probe starts.
        await BreakAsync(actor, address);
        Assert.True(IsUp(address));
        await other.Terminate().WaitAsync(Timeout);
    }

    /// <summary>
    /// Of three servers, one was downed and another has died. The first one's new process cannot join until the dead members are removed,
    /// but forms a majority with the survivor.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restarted_server_that_waits_to_rejoin_counts_towards_the_majority(bool isWaiting)
    {
        var (other, address) = await JoinAnotherAsync();
        var downed = Cluster.Get(Sys).State.Members.Single(member => member.Address.Equals(address)).Copy(MemberStatus.Down);
        var (dead, deadAddress) = await JoinAnotherAsync();
        _probe.Gone.TryAdd(deadAddress, true);
        if (isWaiting)
            _probe.Listening.TryAdd(address, true);
        var actor = Start(TimeSpan.FromMilliseconds(100), Self, address, deadAddress);
        await BreakAsync(actor, address);
        actor.Tell(new ClusterEvent.MemberDowned(downed));

        await BreakAsync(actor, deadAddress);

        await BreakAsync(actor, deadAddress);
        if (isWaiting)
            await AwaitConditionAsync(() => Task.FromResult(!IsUp(deadAddress)), Timeout);
        else
            Assert.True(IsUp(deadAddress));
        await other.Terminate().WaitAsync(Timeout);
        await dead.Terminate().WaitAsync(Timeout);
    }

    [Fact]
    public async Task Member_stays_up_while_its_process_is_listening()
    {
        var (other, address) = await JoinAnotherAsync();
        var actor = Start(Self);

        await BreakAsync(actor, address);

        await BreakAsync(actor, address);
        Assert.True(IsUp(address));
        await other.Terminate().WaitAsync(Timeout);
    }

    /// <summary>Reports a broken connection repeatedly, until the actor knows the member and probes it.</summary>
    private Task BreakAsync(IActorRef actor, Address address)
    {
        var before = _probe.Probed.Count;
        return AwaitConditionAsync(
            () =>
            {
                actor.Tell(new DisassociatedEvent(Self, address, inbound: false));
                return _probe.Probed.Count > before;
            },
            Timeout, TimeSpan.FromMilliseconds(50));
    }

    private bool IsUp(Address address) =>
        Cluster.Get(Sys).State.Members.Any(member => member.Address.Equals(address) && member.Status == MemberStatus.Up);

    private static Address Server(int number) => new("akka.tcp", "AkkaKv", "127.0.0.1", 4050 + number);

    private IActorRef Start(params Address[] servers) => Start(TimeSpan.FromSeconds(60), servers);

    private IActorRef Start(TimeSpan downAfter, params Address[] servers) => Sys.ActorOf(DowningActor.Props(
        new DowningSettings(servers.Length == 0 ? [Self, Server(2), Server(3)] : [.. servers], downAfter), _probe));

    /// <summary>Starts another member in this process, and waits until the first one sees it as Up.</summary>
    private async Task<(ActorSystem System, Address Address)> JoinAnotherAsync()
    {
        var other = ActorSystem.Create(Sys.Name, Hocon);
        await Cluster.Get(Sys).JoinAsync(Self).WaitAsync(Timeout);
        await Cluster.Get(other).JoinAsync(Self).WaitAsync(Timeout);
        var address = Cluster.Get(other).SelfAddress;
        await AwaitConditionAsync(() => Task.FromResult(IsUp(address)), Timeout);
        return (other, address);
    }

    private sealed class FakeProbe : IProcessProbe
    {
        public ConcurrentQueue<Address> Probed { get; } = new();

        public ConcurrentDictionary<Address, bool> Gone { get; } = new();

        public ConcurrentDictionary<Address, bool> Listening { get; } = new();

        public Task<bool> IsGoneAsync(Address address)
        {
            Probed.Enqueue(address);
            return Task.FromResult(Gone.ContainsKey(address));
        }

        public Task<bool> IsListeningAsync(Address address) => Task.FromResult(Listening.ContainsKey(address));
    }
}
