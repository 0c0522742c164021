using System.Diagnostics;
using System.Text.Json.Nodes;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Http;

/// <summary>What this server says of itself to its own status page and those of the others.</summary>
internal static class ServerStatus
{
    public static JsonObject Of(KeyValueStore store, RecentEvents events)
    {
        var (options, moment) = (store.Options, store.Look());
        var status = moment.Status;
        using var process = Process.GetCurrentProcess();
        return new JsonObject
        {
            ["id"] = options.ServerId,
            ["version"] = typeof(ServerStatus).Assembly.GetName().Version!.ToString(3),
            ["started"] = new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds(),
            ["time"] = store.View.UnixMicroseconds / 1000,
            ["ready"] = status.Ready,
            ["state"] = status.Role.ToString().ToLowerInvariant(),
            ["leader"] = status.Leader is { } leader ? options.Servers[leader.Slot].Id : null,
            ["epoch"] = status.Epoch.Round,
            ["epochSince"] = status.EpochSince / 1000,
            ["lease"] = status.LeaseValid,
            ["isBlank"] = status.Mode == StoreMode.Blank,
            ["divergence"] = status.Divergence.ToString().ToLowerInvariant(),
            ["checksumDisputed"] = status.IsChecksumDisputed,
            ["refusesGrowth"] = status.RefusesGrowth || status.IsOutOfMemory,
            ["commit"] = status.Commit.Value,
            ["keys"] = moment.State.Count,
            ["data"] = moment.State.MemoryBytes,
            ["dataMax"] = status.Memory.Max,
            ["process"] = process.WorkingSet64,
            ["processor"] = process.TotalProcessorTime.TotalSeconds,
            ["disk"] = Disk(options.DataDirectory, isFull: status.Room <= DiskRoom.Short),
            ["clients"] = moment.Gateway.Clients,
            ["commands"] = moment.Gateway.Commands,
            ["syncs"] = moment.Disk.Syncs,
            ["syncTime"] = moment.Disk.SyncTime.TotalSeconds,
            ["reads"] = Times(moment.Gateway.Times(ofWrites: false)),
            ["writes"] = Times(moment.Gateway.Times(ofWrites: true)),
            ["events"] = new JsonArray([.. events.All.Select(said => (JsonNode)new JsonArray(
                new DateTimeOffset(said.Time).ToUnixTimeMilliseconds(), said.Level.ToString().ToLowerInvariant(), said.Text))]),
        };
    }

    private static JsonObject Disk(string directory, bool isFull)
    {
        var (used, free) = (0L, 0L);
        try
        {
            free = new DriveInfo(directory).AvailableFreeSpace;
            used = new DirectoryInfo(directory).EnumerateFiles().Sum(static file => file.Length);
        }
        catch (IOException)
        {
            // A file was deleted meanwhile, or nothing is there yet: the next look tells.
        }

        return new JsonObject { ["used"] = used, ["free"] = free, ["isFull"] = isFull };
    }

    /// <summary>Nanoseconds and how many took so long, one after the other. Who has two of these knows the time between.</summary>
    private static JsonArray Times(Histogram times) =>
        new([.. times.Classes.SelectMany(static counted => (JsonNode[])[counted.Nanoseconds, counted.Count])]);
}
