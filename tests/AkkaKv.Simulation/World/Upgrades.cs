using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Rule R22: the next version of the software, which has one command more, comes to one server after another while everything else goes on.
/// Clients of a server that has it say the new command in place of SET as soon as they may. It has draws of its own, as
/// <see cref="FileNemesis"/> has.
/// </summary>
internal sealed class Upgrades(SimulatedCluster cluster, Prng random)
{
    /// <summary>What the first version knew. Servers begin with it where nobody needs more: so seeds on record mean the same.</summary>
    public static OperationSet First { get; } = new([.. OperationTable.All.Where(static operation => operation.Level == 1)]);

    /// <summary>What the next version knows.</summary>
    public static OperationSet Next { get; } = new([.. OperationTable.All, new NextVersionCommand()]);

    /// <summary>How often clients said the new command.</summary>
    public int NewCommandsSent { get; private set; }

    /// <summary>Servers that have the next version, or will have it when they start again.</summary>
    public int Count { get; private set; }

    public void Begin()
    {
        if (cluster.Plan.Upgrades) ScheduleNext();
    }

    /// <summary>Writes a value with the new command, if this server's clients may say it. It does what SET does.</summary>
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
        Count++;
        left[random.Next(left.Count)].Upgrade(cleanly: random.Chance(0.5));
    });

    private sealed class NextVersionCommand() : Operation(
        Number, "string", "NOVELTY key value", "What the next version can do.", CommandFlags.Write, KeySpec.One)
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
