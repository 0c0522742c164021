using System.Buffers;
using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>A store that is or may become a shard, with the ways in which clients and other shards reach its replicas.</summary>
internal sealed class SimulatedShard
{
    private const string HostPrefix = "store";

    private readonly List<Pending> _pending = [];
    private int _submissions;
    private int _pauses;

    public SimulatedShard(int number, SimulatedCluster cluster)
    {
        (Number, Cluster, Host) = (number, cluster, FormattableString.Invariant($"{HostPrefix}{number}"));
        cluster.ServerDied += server => _pending.FindAll(pending => pending.Server == server).ForEach(static pending => pending.Lose());
        cluster.Checks.Reference.RequestPaused += () =>
        {
            if (++_pauses > _submissions) throw new SafetyViolationException($"S1: {this} logs requests for a paused slot repeatedly");
        };
    }

    /// <summary>The index among the deployment's stores. It need not be the shard's id.</summary>
    public int Number { get; }

    public SimulatedCluster Cluster { get; }

    /// <summary>The host of its servers. A later store that takes it over stands for this one's servers on empty disks.</summary>
    public string Host { get; set; }

    /// <summary>The result of the committed log; null before the first entry.</summary>
    public KeyValueState? Data => Cluster.Checks.Reference.State;

    /// <summary>The committed state of the shard; null until the store is part of the deployment.</summary>
    public ShardState? State => Data?.Shard;

    /// <summary>True once the operator has given the store up. Its slots then belong to its successor, even if it returns.</summary>
    public bool IsLost { get; set; }

    public SimulatedServer? Leader => Array.Find(Cluster.Servers, Leads);

    public static bool Leads(SimulatedServer server) => server.Leader?.Phase == LeaderPhase.Leading;

    /// <summary>Returns the number of the store that a host name or a client address belongs to.</summary>
    public static int NumberOf(string address) => int.Parse(address.Split(':')[0].AsSpan(HostPrefix.Length), CultureInfo.InvariantCulture);

    /// <summary>Parses the one reply in the results of a request.</summary>
    public static RespValue Parse(ReadOnlySpan<byte> results)
    {
        using var writer = new ReplyWriter { IsResp3 = true };
        ReplyTranscoder.Copy(ref results, writer);
        Invariant.Holds(new ReplyReader().Read(writer.Written.Span, out var reply, out _) == OperationStatus.Done && results.IsEmpty);
        return reply!;
    }

    public ShardListing ListingWith(ReplicaId primary) => new(
        Data!.Cluster,
        [
            .. Cluster.Servers.OrderBy(server => server.Id != primary).Select(
                server => new ShardServer(server.Id.Ordinal, Host, 7001 + server.Id.Ordinal, Host, 9001 + server.Id.Ordinal)),
        ]);

    /// <summary>Returns a random server that is up; null if there is none.</summary>
    public SimulatedServer? PickServer(Prng random) =>
        Array.FindAll(Cluster.Servers, static server => server.IsUp) is { Length: > 0 } up ? up[random.Next(up.Length)] : null;

    /// <summary>Submits one command. The outcome is uncertain if the server dies.</summary>
    public void Submit(SimulatedServer server, ReadOnlyMemory<byte> command, Action<ClientReply> onReply)
    {
        _submissions++;
        var (replica, request) = (server.Replica!, new ClientRequest(command, count: 1, new Pending(_pending, server, null, onReply)));
        server.PostToReplica(() => replica.Submit(request));
    }

    /// <summary>Submits a command whose tokens are separated by spaces, and reports whether it was executed without an error.</summary>
    public void Submit(SimulatedServer server, string command, Action<bool>? done = null)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        Submit(server, writer.Take(), reply => done?.Invoke(reply.Results.Span is [not (byte)'-', ..]));
    }

    /// <summary>Reads through the replica's queue, and then reports whether the read has run.</summary>
    public void Read(SimulatedServer server, ReadScope scope, ReadOnlyMemory<byte> key, Action<KeyValueState> read, Action<bool> done)
    {
        var (replica, sink) = (server.Replica!, new Pending(_pending, server, read, reply => done(reply.Status == ReplyStatus.Committed)));
        server.PostToReplica(() => replica.Read(new ClientRead(scope, key, sink)));
    }

    /// <summary>Executes a SHARD subcommand as the receiving end of a link does, see <see cref="IShardLinks.Call"/>.</summary>
    public void Call(SimulatedServer? server, OwnedRequest request, Action<RespValue?> onReply)
    {
        var operation = OperationTable.Find(request.Arguments)!;
        if (operation.Validate(request.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, Features.Current) is { } error)
            throw new SafetyViolationException($"{this} is sent an invalid {operation.Name}: {error}");
        if (server?.Replica is not { } replica || replica.State.Level < operation.Level)
        {
            onReply(null);
            return;
        }

        var writer = new OperationWriter();
        writer.Write(operation, request.Arguments, Limits.ValueBytesMax);
        Submit(server, writer.Take(), reply =>
        {
            if (reply.Status == ReplyStatus.DiskFull) onReply(Parse("-DISKFULL no space\r\n"u8));
            else if (reply.Status == ReplyStatus.OutOfMemory) onReply(Parse("-OOM no memory\r\n"u8));
            else if (reply.Status != ReplyStatus.Committed) onReply(null);
            else if (reply.Results.IsEmpty) Call(server, request, onReply); // Other requests used up the entry's budget.
            else onReply(Parse(reply.Results.Span));
        });
    }

    public override string ToString() => FormattableString.Invariant($"{HostPrefix}{Number}");

    /// <summary>A write or read that a server has not answered yet.</summary>
    private sealed class Pending : IClientReplySink, IClientReadSink
    {
        private readonly List<Pending> _all;
        private readonly Action<KeyValueState>? _read;
        private readonly Action<ClientReply> _done;

        public Pending(List<Pending> all, SimulatedServer server, Action<KeyValueState>? read, Action<ClientReply> done)
        {
            (_all, Server, _read, _done) = (all, server, read, done);
            all.Add(this);
        }

        public SimulatedServer Server { get; }

        public void OnReply(ClientReply reply)
        {
            if (!_all.Remove(this)) throw new SafetyViolationException("a request was answered twice");
            _done(reply);
        }

        public void OnReadable(KeyValueState state)
        {
            _read!(state);
            OnReply(new ClientReply(ReplyStatus.Committed, default));
        }

        public void OnRefused(ReplyStatus status) => OnReply(new ClientReply(status, default));

        public void Lose() => OnRefused(ReplyStatus.Uncertain);
    }
}
