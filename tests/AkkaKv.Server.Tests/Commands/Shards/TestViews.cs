using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Commands.Shards;

/// <summary>A deployment of three shards before and after a move of the slots 0-99 from shard 0 to shard 1.</summary>
internal static class TestViews
{
    public static SlotSet Moved { get; } = SlotSet.Parse("0-99")!;

    public static ShardDirectory Idle { get; } = TestShards.Directory(3);

    public static ShardDirectory Planned { get; } =
        Idle with { Plan = Idle.Plan with { Version = 5, Goal = Idle.Slots.Assign(Moved, new SlotOwner(1, 0)) } };

    public static ShardDirectory Done { get; } = Planned with { Slots = Idle.Slots.Assign(Moved, new SlotOwner(1, 1)) };

    public static ShardReport Ready(int id, ShardState? state) =>
        new(TestShards.Listing(id), state) { IsReady = true, Level = FeatureLevel.Current };

    public static ClusterFacts Facts(ShardReport report) =>
        new(new(report.Listing!.Primary.ClientHost, report.Listing.Primary.ClientPort), report, new Dictionary<string, string>());

    public static ShardView Up(ShardState state, long keysToSend = 0) =>
        new(state.Id, Ready(state.Id, state) with { KeysToSend = keysToSend });

    public static ShardView Down(int id) => new(id, null, $"Could not query shard{id}:7001.");

    /// <summary>Returns the view in which every shard is up and has the directory, apart from the given ones.</summary>
    public static DeploymentView View(ShardDirectory directory, params ShardView[] exceptions) => new(
        directory, [.. directory.Members.Select(id => exceptions.FirstOrDefault(shard => shard.Id == id) ?? Up(new(id, directory)))]);

    public static void AssertRefused(string reason, string? problem) => Assert.Contains(reason, problem, StringComparison.Ordinal);
}
