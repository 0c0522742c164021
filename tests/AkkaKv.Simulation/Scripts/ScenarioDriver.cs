using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.SimulatedStorage;
using AkkaKv.Simulation.World;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.Scripts;

/// <summary>
/// The world of the schedules, but nothing in it happens by chance: a script keeps messages back and lets them go, stops and
/// starts processes, asks as a client. So it reaches in one run what no thousand seeds do. It may do nothing to a message but delay, repeat
/// and lose it. The servers, and the checkers that look at all of them after every step, are the same as ever.
/// </summary>
internal sealed class ScenarioDriver
{
    private readonly List<(SimulatedServer Server, SimulatedRequest Request)> _requests = [];
    private readonly OperationWriter _commands = new();
    private long _value;

    public ScenarioDriver(Lie mutant, Plan plan, bool recordsLines = false)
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

    /// <summary>What becomes of each message that is sent.</summary>
    public Func<Envelope, Delivery> Filter { get; set; } = static _ => Delivery.Normal;

    /// <summary>Messages that were kept back, or of which a copy was kept, in the order in which they were sent.</summary>
    public List<Envelope> Held { get; } = [];

    /// <summary>Everybody starts on an empty disk, one server leads, a first value is written, and all hold leases.</summary>
    public void Begin(int leader)
    {
        Cluster.Start();
        Lead(leader);
        RunUntil(() => Servers.All(static server => server.Replica!.Status.Ready), "all servers are ready");
        var first = Put(leader);
        RunUntil(() => first.HasResult, "the first value is written");
        if (Cluster.Plan.ReadMode == ReadMode.Lease)
            RunUntil(() => Servers.All(static server => server.Replica!.HoldsLease), "all replicas hold leases");
    }

    public void Lead(int slot) => Servers[slot].StartLeader();

    /// <summary>Lets time pass.</summary>
    public void Run(double milliseconds)
    {
        var over = false;
        Cluster.Timeline.After(Timeline.Milliseconds(milliseconds), () => over = true);
        while (!over) Cluster.Timeline.Step();
    }

    /// <summary>Lets time pass until something is so, or until the time is over.</summary>
    public bool TryRunUntil(Func<bool> condition, double millisecondsMax)
    {
        var deadline = Cluster.Timeline.Now + Timeline.Milliseconds(millisecondsMax);
        while (!condition())
        {
            if (Cluster.Timeline.Now > deadline || !Cluster.Timeline.Step()) return false;
        }

        return true;
    }

    /// <summary>Lets time pass until something is so, as the story needs.</summary>
    public void RunUntil(Func<bool> condition, string description, double millisecondsMax = 5_000)
    {
        if (!TryRunUntil(condition, millisecondsMax)) throw new ScenarioFailedException($"it does not come about that {description}");
    }

    /// <summary>The process of a server is killed and what it had in memory alone is gone; the script starts it again.</summary>
    public void Kill(int slot)
    {
        Servers[slot].Kill();
        Disconnect(slot);
    }

    /// <summary>The disk of a server is replaced by an empty one, and the server starts.</summary>
    public void LoseDisk(int slot)
    {
        Servers[slot].LoseDisk();
        Disconnect(slot);
        Servers[slot].Start();
    }

    /// <summary>The server starts on an older image of its disk.</summary>
    public void RollBackDisk(int slot, SimulatedFileSystem image)
    {
        Servers[slot].RollBackDisk(image);
        Disconnect(slot);
        Servers[slot].Start();
    }

    /// <summary>A client writes a new value.</summary>
    public SimulatedRequest Put(int slot, string key = "k", int bytes = 0)
    {
        Cluster.Checks.Reference.Watch(key);
        var request = CreateRequest(slot);
        var value = (++_value).ToString(System.Globalization.CultureInfo.InvariantCulture).PadLeft(bytes, '0');
        request.Add(OperationKind.Set, key, value, null);
        _commands.Set(System.Text.Encoding.ASCII.GetBytes(key), System.Text.Encoding.ASCII.GetBytes(value));
        request.WriteAt(Servers[slot], _commands.Take());
        return request;
    }

    /// <summary>A client deletes a key.</summary>
    public SimulatedRequest Delete(int slot, string key)
    {
        var request = CreateRequest(slot);
        request.Add(OperationKind.Delete, key, null, null);
        _commands.Add("DEL", key);
        request.WriteAt(Servers[slot], _commands.Take());
        return request;
    }

    /// <summary>A client reads.</summary>
    public SimulatedRequest Get(int slot)
    {
        var request = CreateRequest(slot);
        request.Add(OperationKind.Get, "k", null, null);
        request.ReadAt(Servers[slot]);
        return request;
    }

    /// <summary>Lets go of what was kept, in its order.</summary>
    public void Release(Func<Envelope, bool> predicate)
    {
        foreach (var envelope in Held.Where(predicate).ToList())
        {
            Held.Remove(envelope);
            Deliver(envelope);
        }
    }

    public void Deliver(Envelope envelope) => Cluster.Network.DeliverSoon(envelope.From, envelope.Sent);

    /// <summary>The end of every script: every client gets an answer, all replicas become the same, the history is linearizable.</summary>
    public void Finish()
    {
        Filter = static _ => Delivery.Normal;
        foreach (var envelope in Held) Deliver(envelope);
        Held.Clear();
        Cluster.Heal();
        Cluster.RunUntil(() => _requests.TrueForAll(static pending => pending.Request.IsDone), "every request is answered");
        for (var slot = 0; slot < Servers.Length; slot++)
        {
            // A server that still finds its way back may say so: its client asks again.
            SimulatedRequest? last = null;
            var home = slot;
            Cluster.RunUntil(
                () =>
                {
                    if (last is not { IsDone: false } && Servers[home].IsUp && last?.HasResult != true) last = Put(home);
                    return last is { HasResult: true };
                },
                $"a client of server {slot + 1} gets an answer");
        }

        Cluster.Finish();
    }

    private SimulatedRequest CreateRequest(int slot)
    {
        var request = new SimulatedRequest(Cluster, slot, static _ => { });
        _requests.Add((Servers[slot], request));
        return request;
    }

    /// <summary>The connections of a dead server are closed.</summary>
    private void Disconnect(int slot)
    {
        foreach (var (server, request) in _requests)
            if (server == Servers[slot] && !request.IsDone) request.Forget();
    }

    private bool Hold(Envelope envelope, bool passes)
    {
        Held.Add(envelope);
        return passes;
    }
}

/// <summary>What becomes of a message.</summary>
internal enum Delivery
{
    Normal,
    Held,

    /// <summary>It passes, and the network has another one for later.</summary>
    Duplicated,
    Lost,
}

/// <summary>A message on its way.</summary>
internal readonly record struct Envelope(ReplicaId From, Outgoing Sent)
{
    public Message Message => Sent.Message;

    /// <summary>It is on its way from one server to another.</summary>
    public bool IsBetween(int from, int to) => From.Slot == from && Sent.To.Slot == to;

    public bool IsFrom(int from) => From.Slot == from && Sent.To.Slot != from;

    public bool IsTo(int to) => From.Slot != to && Sent.To.Slot == to;
}
