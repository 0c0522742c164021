using System.Text;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Actors.Tests.Replication;

/// <summary>Before recovery and after stopping, a replica refuses requests and executes nothing.</summary>
public sealed class UnavailableReplicaTests : Akka.TestKit.Xunit2.TestKit, IAsyncLifetime
{
    private static readonly Config Hocon =
        ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }").WithFallback(
            InProcessCluster.ShippedConfig);

    private readonly InProcessCluster _servers = new(3);

    public UnavailableReplicaTests()
        : base(Hocon)
    {
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Sys.Terminate();
        await _servers.DisposeAsync();
    }

    [Fact]
    public async Task Replica_replies_loading_before_recovery_completes()
    {
        using var gate = new ManualResetEventSlim();
        var options = _servers.All[0].Options(_servers.All[0].Id, files => new GatedFiles(files, FileNames.Lock, gate));
        var replica = Sys.ActorOf(KeyValueActor.Props(options));
        replica.Tell(Put());
        replica.Tell(Get());

        Assert.Equal(ReplyStatus.Loading, ExpectMsg<ClientReply>(Wait.Timeout).Status);
        Assert.Equal(ReplyStatus.Loading, ExpectMsg<ReplyStatus>(Wait.Timeout));
        Assert.False(options.View.Status.Ready);

        gate.Set();
        await Wait.UntilAsync(() => options.View.DiskCounters is not null);
    }

    [Fact]
    public async Task Replica_replies_loading_after_it_has_stopped()
    {
        var options = _servers.All[0].Options();
        var replica = Sys.ActorOf(KeyValueActor.Props(options));
        await Wait.UntilAsync(() => options.View.DiskCounters is not null);

        replica.Tell(KeyValueActor.Stop.Instance);
        ExpectMsg<KeyValueActor.Stop.Done>(Wait.Timeout);
        Assert.Null(options.View.DiskCounters);

        replica.Tell(Put());
        replica.Tell(Get());
        Assert.Equal(ReplyStatus.Loading, ExpectMsg<ClientReply>(Wait.Timeout).Status);
        Assert.Equal(ReplyStatus.Loading, ExpectMsg<ReplyStatus>(Wait.Timeout));
    }

    [Fact]
    public async Task Storage_of_another_server_is_a_fatal_error()
    {
        var options = _servers.All[0].Options();
        var first = Sys.ActorOf(KeyValueActor.Props(options));
        await Wait.UntilAsync(() => options.View.DiskCounters is not null);
        Watch(first);
        Sys.Stop(first);
        ExpectTerminated(first, Wait.Timeout);
        await _servers.All[0].CloseStorageAsync();

        options = _servers.All[0].Options(new ReplicaId(2), files => files) with { OnFatal = failure => TestActor.Tell(failure) };
        var replica = Sys.ActorOf(KeyValueActor.Props(options));
        Watch(replica);

        ExpectMsg<StorageRefusedException>(Wait.Timeout);
        ExpectTerminated(replica, Wait.Timeout);
        Assert.False(options.View.Status.Ready);
    }

    private ClientRequest Put()
    {
        var writer = new OperationWriter();
        writer.Set("key"u8, "value"u8);
        return new ClientRequest(writer.Written.ToArray(), writer.Count, new Sink(TestActor));
    }

    private ClientRead Get() => new(ReadScope.Key, Encoding.UTF8.GetBytes("key"), new Sink(TestActor));

    private sealed class Sink(IActorRef test) : IClientReplySink, IClientReadSink
    {
        public void OnReply(ClientReply reply) => test.Tell(reply);

        public void OnReadable(KeyValueState state) => test.Tell("readable");

        public void OnRefused(ReplyStatus status) => test.Tell(status);
    }
}
