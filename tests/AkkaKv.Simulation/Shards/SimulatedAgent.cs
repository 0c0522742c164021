using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Hosts a real <see cref="ShardAgent"/> on a server that believes it leads. The agent gets only the steps that its contract promises, so
/// one that relies on polling stalls.
/// </summary>
internal sealed class SimulatedAgent(SimulatedDeployment deployment, SimulatedShard shard, SimulatedServer server, Prng random)
    : IDisposable
{
    private readonly ShardAgent _agent = new(deployment.Plan.Limits, server.Heap);
    private readonly int _generation = server.Generation;
    private (ShardState? State, ReplicaId Leader) _seen;
    private Instant _wake = Instant.Never;
    private bool _isScheduled;
    private bool _isStopped;

    private bool IsRunning => !_isStopped && server.Generation == _generation;

    private (ShardState? State, ReplicaId Leader) Inputs => (server.Replica!.State.Shard, server.Memory!.Promised.Leader);

    /// <summary>From now on, runs an agent on each server of the shard while that leads, and with a fault for a while longer.</summary>
    public static void RunOnLeaders(SimulatedDeployment deployment, SimulatedShard shard, Prng random)
    {
        var (current, stale) = (new SimulatedAgent?[shard.Cluster.Servers.Length], new List<SimulatedAgent>());
        shard.Cluster.ReplicaStepped += server =>
        {
            ref var agent = ref current[server.Id.Ordinal];
            if (agent is not null && !(agent.IsRunning && SimulatedShard.Leads(server)))
            {
                var lingers = deployment.Injects(DeploymentFaults.StaleAgents) && random.Chance(0.5);
                deployment.Timeline.After(Timeline.Milliseconds(random.Next(lingers ? 2_000 : 2)), agent.Dispose);
                stale.Add(agent);
                agent = null;
            }

            if (SimulatedShard.Leads(server)) (agent ??= new SimulatedAgent(deployment, shard, server, random.Fork())).StepIfChanged();
            stale.RemoveAll(static old => !old.IsRunning);
            foreach (var old in stale) old.StepIfChanged();
        };
    }

    public void Dispose()
    {
        _isStopped = true;
        _agent.Dispose();
    }

    private void StepIfChanged()
    {
        if (!ReferenceEquals(Inputs.State, _seen.State) || Inputs.Leader != _seen.Leader) Schedule();
    }

    private void Schedule()
    {
        if (_isScheduled) return;
        _isScheduled = true;
        deployment.Timeline.After(Timeline.Milliseconds(server.IsPaused ? 20 : 0.01 + (0.1 * random.NextDouble())), () =>
        {
            _isScheduled = false;
            if (IsRunning && server.IsPaused) Schedule();
            else if (IsRunning) Step();
        });
    }

    private void Step()
    {
        _seen = Inputs;
        if (_seen.State is not { } state) return;
        var (replica, effects) = (server.Replica!, new List<ShardEffect>());
        var inputs = new AgentInputs(replica.State, shard.ListingWith(_seen.Leader), server.Clock.Now, replica.UnixMicroseconds / 1000);
        var wake = _agent.Step(inputs, effects);
        foreach (var effect in effects) Execute(effect, state);
        if (wake >= _wake) return;
        _wake = wake;
        deployment.Timeline.At(server.Clock.TrueTimeOf(wake), () =>
        {
            if (_wake != wake) return;
            _wake = Instant.Never;
            Schedule();
        });
    }

    private void Execute(ShardEffect effect, ShardState state)
    {
        if (effect is ShardCall call)
        {
            var receiver = call.Shard == state.Id ? shard : deployment.StoreOf(state.Directory.Shards[call.Shard]);
            deployment.Links.Call(shard, server, receiver, call.Request, reply =>
            {
                if (!call.IsDone) call.Complete(reply);
                Schedule();
            });
            return;
        }

        if (effect is ValueRead load)
        {
            load.Values.Load(isForLog: false, () =>
            {
                load.Complete();
                Schedule();
            });
            return;
        }

        var read = (StateRead)effect;
        shard.Read(server, ReadScope.WholeStore, default, read.Read, hasRun =>
        {
            read.Complete(hasRun);
            Schedule();
        });
    }
}
