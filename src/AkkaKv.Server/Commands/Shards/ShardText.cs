using System.Globalization;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Describes a <see cref="DeploymentView"/> to an operator.</summary>
internal static class ShardText
{
    private static readonly string[] Headers = ["shard", "slots", "keys", "memory", "state", "servers", "ranges"];

    /// <summary>Returns a table of the shards, followed by their problems and the remaining moves.</summary>
    public static string Format(DeploymentView view)
    {
        var notes = view.Shards.Select(static shard => shard.Failure is { } failure ? $"Shard {shard.Id} is unreachable. {failure}" : null)
            .Append(PlanProgress.Describe(view)).OfType<string>().ToList();
        var table = new TextTable([Headers, .. view.Shards.Select(shard => FormatRow(view, shard))]);
        return notes.Count == 0 ? $"{table}" : $"{table}\n{string.Join('\n', notes)}\n";
    }

    private static string[] FormatRow(DeploymentView view, ShardView shard)
    {
        var (slots, leader) = (view.SlotsOf(shard), view.LeaderOf(shard));
        var servers = view.ListingOf(shard).Servers.OrderBy(static server => server.Id).Select(server =>
            server.ClientAddress + (server == leader ? " (leader)" : leader is not null && server.IsDown ? " (down)" : ""));
        return
        [
            $"{shard.Id}", FormatCount(slots.Count), shard.Report is { } counted ? FormatCount(counted.Keys) : "?",
            shard.Report is { } measured ? TextFormat.Bytes(measured.MemoryBytes) : "?", view.StateOf(shard),
            string.Join(", ", servers), slots.IsEmpty ? "none" : $"[{TextFormat.Ranges(slots)}]",
        ];
    }

    private static string FormatCount(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
