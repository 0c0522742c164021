using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Replaces the data of all shards, through one <see cref="StagingClient"/> for each. A store outside a deployment is the only shard. No
/// shard commits before all have their data, and no slot moves meanwhile. Every method throws <see cref="IOException"/> if the transfer
/// fails.
/// </summary>
internal sealed class DeploymentStaging : IDisposable
{
    private static readonly TimeSpan DefinitionsTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<StagingClient> _areas = [];
    private readonly CommandDistributor _distributor;

    /// <summary>Opens a staging area in every shard of the map.</summary>
    /// <param name="slots">The slots that the shards of the map must own together.</param>
    public DeploymentStaging(DeploymentMap map, StagingMode mode, SlotSet slots)
    {
        Map = map;
        try
        {
            ForEachShard(shard => _areas.Add(StagingClient.Begin(map.Shards[shard].Servers, mode)));
            if (map.IsClusterMode)
                Map = WithCurrentSlots(slots);
            _distributor = new CommandDistributor([.. Map.Shards.Select(static shard => shard.Slots)]);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The shards, with the slots that they own until this object is disposed or commits without holding expiry.</summary>
    public DeploymentMap Map { get; }

    /// <summary>Why the target can have no search indexes; null if it can.</summary>
    public string? IndexProblem => _areas.TrueForAll(static area => area.MayStageIndexes)
        ? null
        : "search indexes need feature level 6, so all servers must be upgraded first";

    /// <summary>The features of the lowest level that a shard reports.</summary>
    public Features CommonFeatures => Features.At(_areas.Min(static area => area.Level) ?? FeatureLevel.Current);

    /// <summary>Stages a key in its shard. Definitions go to shard 0, which passes them on after its commit (rule S6).</summary>
    public void Add(int database, Item item) =>
        InShard(database == Databases.SystemDatabase ? 0 : _distributor.ShardOf(item.Key), shard => _areas[shard].Add(database, item));

    /// <inheritdoc cref="StagingClient.Execute"/>
    public void Execute(int database, ReadOnlyMemory<byte>[] command)
    {
        foreach (var routed in _distributor.Distribute(command))
            InShard(routed.Shard, shard => _areas[shard].Execute(database, routed.Command));
    }

    /// <inheritdoc cref="StagingClient.SetScriptLimit"/>
    public void SetScriptLimit(bool isLong) => InShard(0, shard => _areas[shard].SetScriptLimit(isLong));

    /// <inheritdoc cref="StagingClient.Commit(bool)"/>
    public long Commit(bool holdExpiry = false) => Commit(area => area.Commit(holdExpiry));

    /// <inheritdoc cref="StagingClient.Commit(UserList)"/>
    public long Commit(UserList users)
    {
        ForEachShard(shard => _areas[shard].EncodeUsers(users));
        return Commit(area => area.Commit(users));
    }

    /// <inheritdoc cref="StagingClient.ThrowIfLost"/>
    public void ThrowIfLost() => ForEachShard(shard => _areas[shard].ThrowIfLost());

    public void Dispose() => _areas.ForEach(static area => area.Dispose());

    /// <summary>Reads the slots again, now that the open areas keep them from moving.</summary>
    private DeploymentMap WithCurrentSlots(SlotSet expected)
    {
        var states = new List<ShardState?>();
        ForEachShard(shard => states.Add(_areas[shard].ReadShardState()));
        var owned = states.ConvertAll(static state => state?.Owned ?? SlotSet.All);
        if (states.Exists(static state => state is not null && !state.Owned.Equals(state.Directory.Plan.Goal.SlotsOf(state.Id)))
            || owned.Sum(static slots => slots.Count) != expected.Count
            || !owned.Aggregate(static (all, slots) => all.Union(slots)).Equals(expected))
        {
            throw new StoreUnchangedException(
                $"Slots are moving between shards. {StagingClient.Unchanged} Wait until `shard list` shows no move.");
        }

        return Map with { Shards = [.. Map.Shards.Zip(owned, static (shard, slots) => shard with { Slots = slots })] };
    }

    private long Commit(Func<StagingClient, long> commit)
    {
        if (_areas is [var only])
            return commit(only);

        ForEachShard(shard => _areas[shard].Flush());
        ForEachShard(shard => _areas[shard].RequireCommittable());

        // Shard 0 is last, because it passes its users on to the other shards, where they might end this program's login.
        var keys = 0L;
        var committed = new List<int>();
        var failures = new List<string>();
        for (var position = _areas.Count - 1; position >= 0; position--)
        {
            try
            {
                InShard(position, shard => keys += commit(_areas[shard]));
                committed.Insert(0, Map.Shards[position].Id);
            }
            catch (IOException failure) when (position < _areas.Count - 1 || failure is not StoreUnchangedException)
            {
                failures.Insert(0, failure.Message.Replace(StagingClient.Unchanged, "It has its old data.", StringComparison.Ordinal));
            }
        }

        if (failures.Count > 0)
        {
            var shards = committed.Count > 0 ? string.Join(", ", committed) : "none for certain";
            throw new IOException(
                $"{string.Join('\n', failures)}\nShards with the new data: {shards}. It is safe to run the command again, with --force.");
        }

        WaitForDefinitions();
        return keys;
    }

    /// <summary>Gives shard 0 the time to pass on its new users, functions and scripts, so that they work when the command ends.</summary>
    private void WaitForDefinitions()
    {
        try
        {
            var version = VersionOf(_areas[0]);
            var started = Stopwatch.GetTimestamp();
            foreach (var area in _areas.Skip(1))
            {
                while (VersionOf(area) < version && Stopwatch.GetElapsedTime(started) < DefinitionsTimeout)
                    Thread.Sleep(PollInterval);
            }
        }
        catch (Exception failure) when (failure is IOException or ServerLostException)
        {
            // The restored users may exclude this program's. Shard 0 delivers the definitions regardless.
        }

        static long? VersionOf(StagingClient area) => area.ReadShardState()?.Definitions.Version;
    }

    private void ForEachShard(Action<int> action)
    {
        for (var shard = 0; shard < Map.Shards.Length; shard++)
            InShard(shard, action);
    }

    /// <summary>Runs an action, and names the shard in its failure.</summary>
    private void InShard(int shard, Action<int> action)
    {
        try
        {
            action(shard);
        }
        catch (IOException failure) when (Map.Shards.Length > 1)
        {
            var message = $"Shard {Map.Shards[shard].Id}: {failure.Message}";
            throw failure is StoreUnchangedException ? new StoreUnchangedException(message, failure) : new IOException(message, failure);
        }
    }
}
