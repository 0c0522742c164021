using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Carries the calls of agents and their replies. Both may be lost, duplicated, delayed and reordered, and links may be cut. A shard's
/// calls to itself have the same faults, because any of its servers may submit them.
/// </summary>
internal sealed class SimulatedShardLinks(SimulatedDeployment deployment, Prng random)
{
    private readonly bool[,] _cut = new bool[deployment.Plan.Stores.Count, deployment.Plan.Stores.Count];

    /// <summary>Raised for each call or reply between two different servers, with its sender and its receiver.</summary>
    public event Action<SimulatedServer, SimulatedServer>? Sent;

    /// <summary>The number of calls that have been sent, and neither lost nor answered.</summary>
    public int InFlight { get; private set; }

    /// <summary>Drops all calls from one store to another, and their replies.</summary>
    public void Cut(SimulatedShard from, SimulatedShard to, bool isCut = true) => _cut[from.Number, to.Number] = isCut;

    public void RestoreLinks() => Array.Clear(_cut);

    /// <param name="onReply">May be called several times, or never.</param>
    public void Call(SimulatedShard from, SimulatedServer caller, SimulatedShard to, OwnedRequest request, Action<RespValue?> onReply)
    {
        request = deployment.Mutant.Tamper(request, onReply);
        for (var copies = Draw(DeploymentFaults.Repetition, 0.05) ? 2 : 1; copies > 0; copies--)
        {
            InFlight++;
            Carry(from, to, isLate: copies == 2, () =>
            {
                var server = from == to && caller.IsUp && !Draw(DeploymentFaults.Delay, 0.3) ? caller : to.PickServer(random);
                if (from != to && !IsRecognized(from, caller, to)) server = null;
                Count(caller, server);
                deployment.Checks.MovedKeys.OnCall(to.Data, request);
                to.Call(server, request, reply =>
                {
                    if (deployment.Trace.RecordsLines) deployment.Trace.Log($"{from} {caller.Id} calls {to}: {Describe(request)}: {reply}");
                    Count(server, caller);
                    Carry(from, to, isLate: false, () =>
                    {
                        InFlight--;
                        onReply(reply);
                    });
                });
            });
        }
    }

    private static string Describe(OwnedRequest request) => OperationTable.Find(request.Arguments)!.Name + string.Concat(
        Enumerable.Range(2, request.Arguments.Count - 2).Select(index => request[index].Span.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? $" ({request[index].Length} bytes)"
            : " " + Encoding.ASCII.GetString(request[index].Span)));

    /// <summary>Does what a server does before it uses a link (rule S7).</summary>
    private bool IsRecognized(SimulatedShard from, SimulatedServer caller, SimulatedShard to)
    {
        if (!deployment.Mutant.ChecksRecognition || from.State is not { } own || to.State?.Directory is not { } directory) return true;
        if (own.IsRecognizedBy(directory, from.Data!.Cluster)) return true;
        if (own.IsReplacedIn(directory, from.Data.Cluster) && !own.IsSuspended && caller.IsUp)
            from.Call(caller, ShardOperation.Request<ShardLearn>(ShardEncoder.Encode(directory)), static _ => { });
        return false;
    }

    private void Count(SimulatedServer? from, SimulatedServer? to)
    {
        if (from is not null && to is not null && from != to) Sent?.Invoke(from, to);
    }

    private void Carry(SimulatedShard caller, SimulatedShard callee, bool isLate, Action deliver)
    {
        // A loss stalls an agent for ten seconds, which is about as long as the phase with faults.
        if (_cut[caller.Number, callee.Number] || Draw(DeploymentFaults.Loss, 0.004))
        {
            InFlight--;
            return;
        }

        var milliseconds = 0.3 * (0.2 + random.NextDouble());
        if (isLate || Draw(DeploymentFaults.Delay, 0.03)) milliseconds += random.Next(random.Chance(0.25) ? 3_000 : 50);
        deployment.Timeline.After(Timeline.Milliseconds(milliseconds), deliver);
    }

    private bool Draw(DeploymentFaults fault, double probability) => deployment.Injects(fault) && random.Chance(probability);
}
