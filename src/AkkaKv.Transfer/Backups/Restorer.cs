using System.Collections.Immutable;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Replaces the data of a running cluster or deployment with that of a backup, all or nothing in each shard. The backup may come from any
/// number of shards, or from an older release. It is streamed, so the program holds one key of each of its shards in memory at a time.
/// </summary>
/// <param name="replacesData">False to fail if the store holds keys.</param>
/// <param name="restoresUsers">True to replace the users too. That is not the default, because it can revive revoked passwords.</param>
internal sealed class Restorer(ImmutableArray<ServerAddress> servers, bool replacesData, bool restoresUsers, TextWriter output)
{
    public const string MemoryAdvice =
        "Raise that limit. If the store holds data, you can instead take a backup and run FLUSHALL.";

    /// <summary>The memory of the backup's keys in each slot.</summary>
    private readonly long[] _slotBytes = new long[HashSlot.Count];
    private long _scriptBytes;
    private bool _hasLongLimit;

    /// <summary>True to skip the <see cref="ClockCheck"/>.</summary>
    public bool IgnoresClock { get; init; }

    /// <exception cref="ServerLostException">No server is reachable.</exception>
    /// <exception cref="IOException">The file cannot be read or is damaged, or the servers refuse the data.</exception>
    public void Run(BackupLocation source)
    {
        using var content = source.Open();

        // A pipe can be read only once. Staging protects the store from its damage just as well, only later.
        var verified = content.CanSeek ? Verify(source.Path, content) : null;
        var map = DeploymentDiscovery.DiscoverReachable(servers);
        var isOneShard = verified is { HasAllSlots: false } && map.Shards.Length > 1;
        if (isOneShard)
            map = map with { Shards = [FindShardOf(verified!, map)] };
        foreach (var shard in verified is null ? [] : map.Shards)
            CheckMemory(shard, isOneShard || map.Shards.Length > 1 ? $" in shard {shard.Id}" : "");
        if (verified is not null)
            AwaitTimeOf(verified, map);

        // Any shard but the first keeps its functions and scripts in every mode.
        var keepsCode = isOneShard && map.Shards[0].Id == 0;
        var mode = !replacesData ? StagingMode.IntoEmpty : keepsCode ? StagingMode.ReplaceKeys : StagingMode.Replace;
        using var staging = new DeploymentStaging(map, mode, isOneShard ? verified!.Slots : SlotSet.All);
        if (!isOneShard)
            staging.SetScriptLimit(isLong: true); // Servers of earlier releases run each library again, and that must succeed.
        var backup = Stage(source.Path, content, staging, includesCode: !isOneShard);
        if (!backup.HasAllSlots && map.Shards.Length > 1)
        {
            throw new StoreUnchangedException(
                $"The backup of a single shard must be a regular file, not a pipe. {StagingClient.Unchanged}");
        }

        if (verified is null)
            AwaitTimeOf(backup, map);
        if (!isOneShard)
            staging.SetScriptLimit(_hasLongLimit);

        var keys = restoresUsers && backup.Users is { } users ? staging.Commit(users) : staging.Commit();
        output.WriteLine($"Restored {keys} keys {backup.Origin}{(map.Shards.Length > 1 ? $" into {map.Shards.Length} shards" : "")}.");
        if (isOneShard)
            output.WriteLine($"Only the keys of shard {map.Shards[0].Id} were replaced. Functions, scripts and users were not changed.");
        else if (backup.Users is not null)
            output.WriteLine(restoresUsers ? "The users were restored too." : "The backup's users were left out; --users restores them.");
        else if (restoresUsers)
            output.WriteLine("The users were not changed: the backup holds none, because its cluster used those of its configuration.");
    }

    /// <summary>Verifies the checksums of the backup, measures its data, and rewinds it.</summary>
    private BackupContent Verify(string file, Stream content)
    {
        var progress = new ProgressReporter(output, "Verifying", ProgressReporter.Bytes, content.Length);
        var backup = BackupFile.ReadItems(file, content, (database, item, _) =>
        {
            if (database == Databases.SystemDatabase)
                _scriptBytes += item.MemoryBytes;
            else
                _slotBytes[HashSlot.Of(item.Key)] += item.MemoryBytes;
        }, progress);
        content.Position = 0;
        return backup;
    }

    /// <summary>A backup of a single shard must not empty the others, so it replaces only the shard that has the same slots.</summary>
    private MappedShard FindShardOf(BackupContent backup, DeploymentMap map)
    {
        var subject = $"The backup holds the data {backup.Origin}";
        if (restoresUsers)
            throw new StoreUnchangedException($"{subject}, but --users would affect all shards. {StagingClient.Unchanged}");
        return map.Shards.FirstOrDefault(shard => shard.Slots.Equals(backup.Slots)) ?? throw new StoreUnchangedException(
            $"{subject}, and no shard owns exactly these slots. {StagingClient.Unchanged} Restore it into a store without shards, or "
            + "use it with `akkakv shard replace --from`.");
    }

    /// <summary>Verifies that the shard's part of the backup fits beside the data that it replaces.</summary>
    /// <param name="where">Names the shard in a message.</param>
    private void CheckMemory(MappedShard shard, string where)
    {
        // A user without permission for INFO learns of the limit when the servers refuse a chunk.
        using var connection = new FailoverConnection(shard.Servers);
        var memory = StoreMemory.Parse(connection.Execute("INFO", "memory"));
        var (used, max, setting) = (memory.Used, memory.Max, memory.Setting);
        var needed = _scriptBytes + shard.Slots.Sum(slot => _slotBytes[slot]);
        if (max == 0 || used + needed <= StagingLimits.MaxForRestore(max, used))
            return;
        throw new StoreUnchangedException(needed > max
            ? $"The backup needs {TextFormat.Bytes(needed)}{where}, but {setting} is {TextFormat.Bytes(max)}. "
                + $"{StagingClient.Unchanged} Raise {setting}."
            : $"The backup needs {TextFormat.Bytes(needed)}{where} beside the {TextFormat.Bytes(used)} in use, but {setting} is "
                + $"{TextFormat.Bytes(max)}. {StagingClient.Unchanged} {MemoryAdvice}");
    }

    private void AwaitTimeOf(BackupContent backup, DeploymentMap map)
    {
        foreach (var shard in IgnoresClock ? [] : map.Shards)
            ClockCheck.AwaitTimeOf(backup, shard.Servers, output);
    }

    private void ReportLeftOut(CollectionItem indexes, string problem)
    {
        for (var cursor = indexes.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            if (!new IndexEntry(cursor.Value).IsAlias)
                output.WriteLine($"Warning: Index {Arg.Quote(NameTree.At(cursor))} is left out: {problem}. Its documents are restored.");
        }
    }

    private void StageIndexes(CollectionItem indexes, DeploymentStaging staging)
    {
        if (staging.IndexProblem is { } problem)
        {
            ReportLeftOut(indexes, problem);
            return;
        }

        // The servers would refuse such an index too, but those of an earlier release cannot tell why.
        for (var cursor = indexes.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            if (!new IndexEntry(cursor.Value).IsValidAt(staging.CommonFeatures))
                throw new IOException($"Index {Arg.Quote(NameTree.At(cursor))} cannot be restored: {IndexDefinitions.NeedsUpgrade}");
        }

        staging.Add(Databases.SystemDatabase, indexes);
    }

    private BackupContent Stage(string file, Stream content, DeploymentStaging staging, bool includesCode)
    {
        var progress = new ProgressReporter(output, "Restoring", ProgressReporter.Bytes, content.CanSeek ? content.Length : 0);
        try
        {
            return BackupFile.ReadItems(file, content, (database, item, _) =>
            {
                if (database == Databases.SystemDatabase && !includesCode)
                    return;
                _hasLongLimit |= database == Databases.SystemDatabase && SystemTables.LongLimit.HasName(item.Key);
                if (database == Databases.SystemDatabase && IndexTable.Table.HasName(item.Key))
                    StageIndexes((CollectionItem)item, staging);
                else
                    staging.Add(database, item);
            }, progress);
        }
        catch (IOException failure) when (failure is not StoreUnchangedException)
        {
            throw new StoreUnchangedException($"{failure.Message.TrimEnd('.')}. {StagingClient.Unchanged}", failure);
        }
    }
}
