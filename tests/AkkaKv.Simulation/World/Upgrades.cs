using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Rule R22: a rolling upgrade, under load and faults, to a next version that has one more command. Clients of an upgraded server send the
/// new command instead of SET as soon as the feature level allows. Like <see cref="FileNemesis"/>, this class has its own random generator.
/// </summary>
internal sealed class Upgrades(SimulatedCluster cluster, Prng random)
{
    /// <summary>
    /// The commands of feature level 1. Servers start with these unless the plan needs more.
    /// </summary>
    public static OperationSet First { get; } = new([.. OperationTable.All.Where(static operation => operation.Level == 1)]);

    /// <summary>The commands of feature level 2, the lowest from which a rolling upgrade is supported.</summary>
    public static OperationSet OldestRolling { get; } =
        new([.. OperationTable.All.Where(static operation => operation.Level <= FeatureLevel.V2)], FeatureLevel.V2);

    /// <summary>The commands of the next version.</summary>
    public static OperationSet Next { get; } = new([.. OperationTable.All, new NextVersionCommand()]);

    /// <summary>The number of times that clients sent the new command.</summary>
    public int NewCommandsSent { get; private set; }

    /// <summary>The number of servers that run the next version, or will after their next start.</summary>
    public int Count { get; private set; }

    /// <summary>Returns whether the schedule of a seed has an upgrade, unless its plan rules that out.</summary>
    public static bool IsDrawnBy(ulong seed) => seed % 7 == 4;

    public void Begin()
    {
        if (cluster.Plan.Upgrades) ScheduleNext();
    }

    /// <summary>
    /// Writes a value with the new command, which acts like SET. Returns false if the server cannot accept that command yet.
    /// </summary>
    public bool TryWriteNewCommand(SimulatedServer server, OperationWriter commands, string name, string value)
    {
        if (server.Software != Next || server.Replica!.State.Level < Next.Level) return false;
        commands.Begin(Next.Find(NextVersionCommand.Number)!, 2);
        commands.Add(Register.Of(name).KeyOf(name));
        commands.Add(System.Text.Encoding.ASCII.GetBytes(value));
        NewCommandsSent++;
        return true;
    }

    private void ScheduleNext() => cluster.Timeline.After(Timeline.Milliseconds(50 + random.Next(500)), () =>
    {
        var left = cluster.Servers.Where(static server => !server.IsUpgraded).ToList();
        if (cluster.IsHealed || left.Count == 0) return;
        ScheduleNext();

        // A store that has not reached its first level is not running yet, and does not wait for a silent server.
        if (cluster.Checks.Reference.State is not { Level: > FeatureLevel.Initial }) return;
        Count++;
        left[random.Next(left.Count)].Upgrade(cleanly: random.Chance(0.5));
    });

    private sealed class NextVersionCommand() : Operation(
        Number, "string", "NOVELTY key value", "A command of the next version.", CommandFlags.Write, KeySpec.One)
    {
        public const int Number = 499;

        public override int Level => FeatureLevel.Current + 1;

        internal override void Run(ref Execution x)
        {
            x.Write(x.LookupForWrite(x[1]), x[2], Item.NoExpiry);
            x.Reply.Ok();
        }
    }
}
