using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Hosts a real <see cref="DefinitionCoordinator"/> for one run of a server. Checks I20: a change that is acknowledged has reached every
/// shard, and one that is reported as not executed was never sent.
/// </summary>
internal sealed class SimulatedForwarder(SimulatedDeployment deployment, SimulatedShard shard, SimulatedServer server)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly DefinitionCoordinator _coordinator = new(Timeout);
    private readonly int _generation = server.Generation;

    /// <summary>The changes that were sent, each with the version that shard 0 had when its reply arrived.</summary>
    private readonly Dictionary<OwnedRequest, long> _sent = [];
    private Instant _wake = Instant.Never;

    public bool IsRunning => server.Generation == _generation && server.Replica is not null;

    /// <summary>The number of changes that have no reply yet.</summary>
    public int Pending { get; private set; }

    public void Forward(OwnedRequest request, Action<RespValue?>? onDone = null)
    {
        Pending++;
        _coordinator.Begin(request, reply =>
        {
            Pending--;
            Check(request, reply);
            onDone?.Invoke(reply);
        });
        Step();
    }

    private void Check(OwnedRequest request, RespValue? reply)
    {
        if (_sent.Remove(request, out var version) && reply?.Text.StartsWith("NOREPLICAS", StringComparison.Ordinal) == true)
            throw new SafetyViolationException("I20: a change that was sent to shard 0 is reported as not executed");
        if (reply is not { IsError: false }) return;
        deployment.Checks.Definitions.Acknowledged++;
        foreach (var member in deployment.Members)
        {
            if (member.State is { Listing: { HasJoined: true, IsRemoved: false } } state && state.Definitions.Version < version)
                throw new SafetyViolationException($"I20: a change is acknowledged, but shard {state.Id} lacks version {version}");
        }
    }

    private void Step()
    {
        if (!IsRunning) return;
        var (own, calls) = (server.Replica!.State.Shard, new List<ShardEffect>());
        var wake = _coordinator.Step(own, server.Clock.Now, calls);
        foreach (var call in calls) Execute((ShardCall)call, own);
        if (wake >= _wake) return;
        _wake = wake;
        deployment.Timeline.At(server.Clock.TrueTimeOf(wake), () =>
        {
            if (_wake != wake) return;
            _wake = Instant.Never;
            Step();
        });
    }

    /// <summary>A call to a shard that the server does not know yet is lost.</summary>
    private void Execute(ShardCall call, ShardState? own)
    {
        var isChange = !call.Request.Arguments.Is(0, "SHARD"u8);
        if (isChange) _sent.Add(call.Request, 0);
        if (own?.Directory.Shards.ElementAtOrDefault(call.Shard) is not { } listing) return;
        deployment.Links.Call(shard, server, call.Shard == own.Id ? shard : deployment.StoreOf(listing), call.Request, reply =>
        {
            if (call.IsDone) return;
            if (_sent.ContainsKey(call.Request)) _sent[call.Request] = deployment.First.State!.Definitions.Version;
            call.Complete(deployment.Mutant.Misread(call, reply));
            Step();
        });
    }
}
