using System.Collections.Immutable;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Replaces the store's data with that of Redis or Valkey. Everything is staged first, so a source that is unreachable or damaged leaves
/// the store as it was. Failures throw <see cref="IOException"/> or <see cref="ServerLostException"/>.
/// </summary>
internal sealed class Importer(ImmutableArray<ServerAddress> servers, bool isForced, TextWriter output)
{
    private readonly ImportWarnings _warnings = new(output);

    /// <summary>Imports an RDB file, an append-only file or an <c>appendonlydir</c>.</summary>
    public void ImportFiles(string path)
    {
        using var staging = BeginStaging();
        var expired = Fill(staging, expectedKeys: 0, sink => new FileSource(sink).Load(path)).Expired;
        output.WriteLine($"Imported {staging.Commit()} keys from {path}.{(expired == 0 ? "" : $" {expired} more had expired.")}");
    }

    /// <summary>Imports a running server or cluster as a client of it.</summary>
    /// <returns>False if the key counts show that clients wrote to the source meanwhile.</returns>
    public bool ImportLive(SourceAddress source)
    {
        var topology = new SourceTopology(source);
        var before = CountKeys(topology);
        var after = before;
        using var staging = BeginStaging();
        Fill(staging, before.Keys, sink =>
        {
            foreach (var shard in topology.Shards)
            {
                using var connection = new SourceConnection(shard);
                new LiveSource(connection, sink).Load();
            }

            topology.RequireUnchanged();
            after = CountKeys(topology);
        });

        var keys = staging.Commit();
        var isExplained = Math.Abs(keys - after.Keys) <= Math.Max(before.Expiring, after.Expiring);
        output.WriteLine($"Imported {keys} keys from {Describe(topology, source)}.");
        output.WriteLine(keys == after.Keys ? "Both sides have as many keys."
            : isExplained ? $"The source has {after.Keys} keys. Keys that expired meanwhile can explain the difference."
            : $"The source has {after.Keys} keys, so clients wrote to it meanwhile. Stop them and import again with --force.");
        return isExplained;
    }

    /// <summary>Imports a running server or cluster as a replica of it, and applies its changes until a signal or cancellation.</summary>
    public void Follow(SourceAddress source, CancellationToken cancellation)
    {
        var topology = new SourceTopology(source);
        var links = new List<ReplicationLink>();
        using var queue = new ChangeQueue();
        using var staging = BeginStaging();
        try
        {
            var filled = Fill(staging, expectedKeys: 0, sink =>
            {
                foreach (var shard in topology.Shards)
                {
                    links.Add(new ReplicationLink(shard));
                    links[^1].LoadSnapshot(sink);
                    queue.ReadFrom(links[^1]);
                }

                topology.RequireUnchanged();
            });

            using var stop = new StopSignal(cancellation);
            output.WriteLine($"Imported {staging.Commit(holdExpiry: true)} keys from {Describe(topology, source)}. Following its changes.");
            ApplyChanges(staging, topology, links, queue, filled.Translator, stop.Token);
        }
        finally
        {
            links.ForEach(static link => link.Dispose());
        }
    }

    private static string Describe(SourceTopology topology, SourceAddress source) =>
        topology.Shards.Count > 1 ? $"the {topology.Shards.Count} shards of the cluster at {source}" : $"{source}";

    private static KeyCount CountKeys(SourceTopology topology)
    {
        var counts = new List<KeyCount>();
        foreach (var shard in topology.Shards)
        {
            using var connection = new SourceConnection(shard);
            counts.AddRange(LiveSource.CountKeys(connection).Values);
        }

        return new KeyCount(counts.Sum(static count => count.Keys), counts.Sum(static count => count.Expiring));
    }

    private DeploymentStaging BeginStaging()
    {
        var map = DeploymentDiscovery.DiscoverReachable(servers);
        foreach (var shard in map.Shards)
            ClockCheck.RequireNoLead(shard.Servers, output);
        return new(map, isForced ? StagingMode.Replace : StagingMode.IntoEmpty, SlotSet.All);
    }

    /// <summary>Loads the source into the staging area, and throws unless all of it fits the store.</summary>
    private ImportSink Fill(DeploymentStaging staging, long expectedKeys, Action<ImportSink> load)
    {
        var keys = new ProgressReporter(output, "Importing", "keys", expectedKeys);
        ProgressReporter? commands = null;
        var sink = new ImportSink(
            (database, item) =>
            {
                staging.Add(database, item);
                keys.Add(1);
            },
            (database, command) =>
            {
                staging.Execute(database, command);
                (commands ??= new ProgressReporter(output, "Replaying", "commands")).Add(1);
            },
            _warnings,
            staging.IndexProblem,
            staging.CommonFeatures);
        try
        {
            load(sink);
            sink.ThrowIfRejected();
            return sink;
        }
        catch (IOException failure) when (failure is not StoreUnchangedException)
        {
            throw new StoreUnchangedException($"{failure.Message}\n{StagingClient.Unchanged}", failure);
        }
    }

    private void ApplyChanges(
        DeploymentStaging staging, SourceTopology topology, List<ReplicationLink> links, ChangeQueue queue, CommandTranslator translator,
        CancellationToken stop)
    {
        using var writer = new DeploymentWriter(staging.Map, _warnings);
        var follower = new Follower(links, queue, Write, translator);
        try
        {
            follower.Run(() => output.WriteLine("Up to date. To switch: stop the clients, press Ctrl-C, start them with AkkaKv."), stop);
            topology.RequireUnchanged();
            output.WriteLine($"Applied {follower.Applied} changes since the snapshot. Nothing is missing.");
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"{failure.Message}\nFollowing ended after {follower.Applied} changes. Later ones are missing: import again with --force.",
                failure);
        }

        void Write(IReadOnlyList<List<SourceChange>> units)
        {
            writer.Write(units);
            staging.ThrowIfLost();
        }
    }
}
