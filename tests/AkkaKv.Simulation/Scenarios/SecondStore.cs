using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// Empty servers with a configuration of their own. The first runs at an address that a scenario's cluster lists, so that whatever the
/// cluster sends there arrives as a claim, as it does at a stream port that refuses it.
/// </summary>
internal sealed class SecondStore
{
    private readonly ScenarioDriver _driver;

    /// <param name="driver">The existing cluster.</param>
    /// <param name="address">The ordinal of that cluster at whose address the first server runs.</param>
    /// <param name="servers">The number of configured servers.</param>
    /// <param name="mode">Their bootstrap setting.</param>
    public SecondStore(ScenarioDriver driver, int address, int servers, BootstrapMode mode)
    {
        _driver = driver;
        var plan = Plan.ForScenario(servers) with { Bootstrap = mode };
        Servers = new SimulatedCluster(2, driver.Cluster.Mutant, change: _ => plan, timeline: driver.Cluster.Timeline).Servers;
        driver.Kill(address);
        driver.Filter = envelope =>
        {
            if (!envelope.IsTo(address)) return Delivery.Normal;
            if (IsReachable && Accepts is { } accepts)
            {
                if (accepts(envelope.Message)) Servers[0].Deliver(envelope.From, envelope.Sent.Part, envelope.Message);
            }
            else if (IsReachable)
            {
                SendClaim(driver.Servers[envelope.From.Ordinal].Replica!.Status, envelope.Sent.To);
            }

            return Delivery.Lost;
        };
    }

    public SimulatedServer[] Servers { get; }

    /// <summary>Whether the existing cluster reaches the first server.</summary>
    public bool IsReachable { get; set; } = true;

    /// <summary>If the ordinals match, so that the first server accepts the streams, selects the messages that arrive.</summary>
    public Func<Message, bool>? Accepts { get; set; }

    public bool Serves => Servers[0].Replica!.Status.Ready;

    /// <summary>Starts a server, or kills and restarts it.</summary>
    public void Start(int ordinal)
    {
        Servers[ordinal].Kill();
        Servers[ordinal].Start();
        Servers[ordinal].StartLeader();
        Servers[ordinal].SetSingleton(ordinal == Servers.Length - 1);
    }

    /// <summary>Sends one request of <c>init</c> to a server.</summary>
    public void Init(int ordinal, bool isForced = false) => Servers[ordinal].PostToReplica(() => Servers[ordinal].Replica!.Init(isForced));

    public void AwaitServing() => _driver.RunUntil(() => Serves, "the second store serves");

    /// <summary>Checks that no server is even nominated, because it could then vote in the existing cluster without being seeded.</summary>
    public void ExpectNoBootstrap()
    {
        if (_driver.TryRunUntil(() => Servers.Any(static server => server.Durable?.Cluster.Value is { } id && id != Guid.Empty), 4_000))
            throw new SafetyViolationException("R15: an empty server bootstraps a second store");
    }

    public void ExpectServing(bool serves)
    {
        _driver.Run(1_500);
        if (Servers.Any(server => server.Replica!.Status.Ready != serves))
            throw new SafetyViolationException(serves ? "R15: a claim stops an intended store" : "R15: a second store keeps serving");
    }

    private void SendClaim(ReplicaStatus sender, ReplicaId ordinal)
    {
        var claim = new Claim(ClaimKind.Member, $"{sender.Id}:1", sender.ClusterId, sender.ProvenMembers.Contains(ordinal));
        if (Servers[0].Replica is { } replica) Servers[0].PostToReplica(() => replica.OnClaim(claim));
    }
}
