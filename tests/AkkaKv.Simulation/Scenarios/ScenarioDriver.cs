using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// Drives a simulated cluster without random faults. A scenario holds and releases messages, stops and starts servers, and acts as a
/// client, so it reaches situations that thousands of seeds do not. It may only delay, duplicate and drop messages. The servers and
/// checkers are the same as in random schedules.
/// </summary>
internal sealed class ScenarioDriver
{
    private readonly List<(SimulatedServer Server, SimulatedRequest Request)> _requests = [];
    private readonly OperationWriter _commands = new();
    private long _value;

    public ScenarioDriver(Mutant mutant, Plan plan, bool recordsLines = false)
    {
        Cluster = new SimulatedCluster(1, mutant, recordsLines, _ => plan);
        Cluster.Network.Filter = (from, sent) => Filter(new Envelope(from, sent)) switch
        {
            Delivery.Normal => true,
            Delivery.Lost => false,
            Delivery.Duplicated => Hold(new Envelope(from, sent), passes: true),
            _ => Hold(new Envelope(from, sent), passes: false),
        };
        Cluster.Checks.Reference.Watch("k");
    }

    public SimulatedCluster Cluster { get; }

    public SimulatedServer[] Servers => Cluster.Servers;

    /// <summary>Decides how each sent message is delivered.</summary>
    public Func<Envelope, Delivery> Filter { get; set; } = static _ => Delivery.Normal;

    /// <summary>The messages that were held back or duplicated, in the order in which they were sent.</summary>
    public List<Envelope> Held { get; } = [];

    /// <summary>
    /// Starts all servers on empty disks with one leader, writes a first value, and waits until all replicas hold leases.
    /// </summary>
    public void Begin(int leader)
    {
        Cluster.Start();
        Lead(leader);
        RunUntil(() => Cluster.Members.All(static server => server.Replica!.Status.Ready), "all servers are ready");
        var first = Put(leader);
        RunUntil(() => first.HasResult, "the first value is written");
        if (Cluster.Plan.ReadMode == ReadMode.Lease)
            RunUntil(() => Cluster.Members.All(static server => server.Replica!.HoldsLease), "all replicas hold leases");
    }

    /// <summary>Starts a leader under the singleton, which takes over at once. Servers have no standby unless one is started.</summary>
    public void Lead(int ordinal)
    {
        Servers[ordinal].StartLeader();
        Servers[ordinal].SetSingleton(true);
        Servers[ordinal].ForceTakeover();
    }

    /// <summary>Advances simulated time.</summary>
    public void Run(double milliseconds)
    {
        var over = false;
        Cluster.Timeline.After(Timeline.Milliseconds(milliseconds), () => over = true);
        while (!over) Cluster.Timeline.Step();
    }

    /// <summary>Advances time until the condition holds. Returns false on timeout.</summary>
    public bool TryRunUntil(Func<bool> condition, double millisecondsMax)
    {
        var deadline = Cluster.Timeline.Now + Timeline.Milliseconds(millisecondsMax);
        while (!condition())
        {
            if (Cluster.Timeline.Now > deadline || !Cluster.Timeline.Step()) return false;
        }

        return true;
    }

    /// <summary>Advances time until the condition holds, and fails the scenario on timeout.</summary>
    public void RunUntil(Func<bool> condition, string description, double millisecondsMax = 5_000)
    {
        if (!TryRunUntil(condition, millisecondsMax)) throw new ScenarioFailedException($"timed out waiting until {description}");
    }

    /// <summary>Kills a server, which loses its volatile state. It stays down until the scenario starts it.</summary>
    public void Kill(int ordinal)
    {
        Servers[ordinal].Kill();
        Disconnect(ordinal);
    }

    /// <summary>Writes until a server has a snapshot of all that the leader has applied so far, and then restarts that server.</summary>
    public void RestartFromSnapshot(int ordinal, int leader)
    {
        var applied = Servers[leader].Replica!.State.AppliedIndex;
        for (var writes = 0; Servers[ordinal].Replica!.Status.Snapshot < applied; writes++)
        {
            if (writes == 100) throw new ScenarioFailedException($"server {ordinal + 1} takes no snapshot");
            Put(leader);
            Run(100);
        }

        Kill(ordinal);
        Servers[ordinal].Start();
    }

    /// <summary>Replaces a server's disk with an empty one and restarts the server.</summary>
    public void LoseDisk(int ordinal)
    {
        Servers[ordinal].LoseDisk();
        Disconnect(ordinal);
        Servers[ordinal].Start();
    }

    /// <summary>Restarts a server on an older image of its disk.</summary>
    public void RollBackDisk(int ordinal, SimulatedFileSystem image)
    {
        Servers[ordinal].RollBackDisk(image);
        Disconnect(ordinal);
        Servers[ordinal].Start();
    }

    /// <summary>Submits a write of a new value.</summary>
    public SimulatedRequest Put(int ordinal, string key = "k", int bytes = 0)
    {
        Cluster.Checks.Reference.Watch(key);
        var request = CreateRequest(ordinal);
        var value = (++_value).ToString(System.Globalization.CultureInfo.InvariantCulture).PadLeft(bytes, '0');
        request.Add(OperationKind.Set, key, value, null);
        _commands.Set(System.Text.Encoding.ASCII.GetBytes(key), System.Text.Encoding.ASCII.GetBytes(value));
        request.WriteAt(Servers[ordinal], _commands.Take());
        return request;
    }

    /// <summary>Submits a script that runs a statement, and then writes a new value.</summary>
    public SimulatedRequest PutByScript(int ordinal, string statement)
    {
        var (request, value) = (CreateRequest(ordinal), $"{++_value}");
        request.Add(OperationKind.Set, "k", value, null);
        _commands.Add("EVAL", $"{statement} return redis.call('set', KEYS[1], ARGV[1])", "1", "k", value);
        request.WriteAt(Servers[ordinal], _commands.Take());
        return request;
    }

    /// <summary>Submits the deletion of a key.</summary>
    public SimulatedRequest Delete(int ordinal, string key)
    {
        var request = CreateRequest(ordinal);
        request.Add(OperationKind.Delete, key, null, null);
        _commands.Add("DEL", key);
        request.WriteAt(Servers[ordinal], _commands.Take());
        return request;
    }

    /// <summary>Runs a command on keys that the linearizability check does not watch, and waits for the reply.</summary>
    public ReplyStatus Execute(int ordinal, params string[] command)
    {
        var (replica, sink) = (Servers[ordinal].Replica!, new StatusSink());
        _commands.Add(command);
        var request = new ClientRequest(_commands.Take(), 1, sink);
        Servers[ordinal].PostToReplica(() => replica.Submit(request));
        RunUntil(() => sink.Status is not null, $"{command[0]} is answered", 15_000);
        return sink.Status!.Value;
    }

    /// <summary>Submits a read.</summary>
    public SimulatedRequest Get(int ordinal)
    {
        var request = CreateRequest(ordinal);
        request.Add(OperationKind.Get, "k", null, null);
        request.ReadAt(Servers[ordinal]);
        return request;
    }

    /// <summary>Delivers the held messages that match, in order.</summary>
    public void Release(Func<Envelope, bool> predicate)
    {
        foreach (var envelope in Held.Where(predicate).ToList())
        {
            Held.Remove(envelope);
            Deliver(envelope);
        }
    }

    public void Deliver(Envelope envelope) => Cluster.Network.DeliverSoon(envelope.From, envelope.Sent);

    /// <summary>
    /// Ends a scenario: heals all faults, then checks that every client gets a reply, the replicas converge and the history is
    /// linearizable.
    /// </summary>
    public void Finish()
    {
        Filter = static _ => Delivery.Normal;
        foreach (var envelope in Held) Deliver(envelope);
        Held.Clear();
        Cluster.Heal();
        Cluster.RunUntil(() => _requests.TrueForAll(static pending => pending.Request.IsDone), "every request is answered");
        Cluster.RunUntil(() => Cluster.Roster.IsStable, "the last change is complete");
        foreach (var ordinal in Cluster.Members.Select(static server => (int)server.Id.Ordinal).ToList())
        {
            // A server that is still recovering may refuse the write, so its client retries.
            SimulatedRequest? last = null;
            Cluster.RunUntil(
                () =>
                {
                    if (last is not { IsDone: false } && Servers[ordinal].IsUp && last?.HasResult != true) last = Put(ordinal);
                    return last is { HasResult: true };
                },
                $"a client of server {ordinal + 1} gets a reply");
        }

        Cluster.Finish();
    }

    private SimulatedRequest CreateRequest(int ordinal)
    {
        var request = new SimulatedRequest(Cluster, ordinal, static _ => { });
        _requests.Add((Servers[ordinal], request));
        return request;
    }

    /// <summary>Closes the client connections of a dead server.</summary>
    private void Disconnect(int ordinal)
    {
        foreach (var (server, request) in _requests)
            if (server == Servers[ordinal] && !request.IsDone) request.Forget();
    }

    private bool Hold(Envelope envelope, bool passes)
    {
        Held.Add(envelope);
        return passes;
    }

    private sealed class StatusSink : IClientReplySink
    {
        public ReplyStatus? Status { get; private set; }

        public void OnReply(ClientReply reply) => Status = reply.Status;
    }
}

/// <summary>How a scenario delivers a message.</summary>
internal enum Delivery
{
    Normal,
    Held,

    /// <summary>The message is delivered, and a copy is held for later.</summary>
    Duplicated,
    Lost,
}

/// <summary>A message in flight, with its sender.</summary>
internal readonly record struct Envelope(ReplicaId From, Outgoing Sent)
{
    public Message Message => Sent.Message;

    /// <summary>Returns whether the message goes from one given server to the other.</summary>
    public bool IsBetween(int from, int to) => From.Ordinal == from && Sent.To.Ordinal == to;

    public bool IsFrom(int from) => From.Ordinal == from && Sent.To.Ordinal != from;

    public bool IsTo(int to) => From.Ordinal != to && Sent.To.Ordinal == to;
}
