using System.Text;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Checks I18: the users, functions, scripts and indexes of a shard that has joined are exactly those of one version of shard 0, and its
/// version never decreases.
/// </summary>
internal sealed class DefinitionChecks
{
    private static readonly SystemTable[] Tables =
        [SystemTables.LoadedScripts, SystemTables.LongLimit, SystemTables.Libraries, SystemTables.Functions];

    private readonly Dictionary<long, string> _versions = [];

    /// <summary>The number of versions that shards have received from shard 0.</summary>
    public int Copies { get; private set; }

    /// <summary>The number of changes that a <see cref="SimulatedForwarder"/> has acknowledged.</summary>
    public int Acknowledged { get; set; }

    /// <summary>Returns true if a shard has the version of shard 0, and no script that shard 0 lacks.</summary>
    public static bool HasConverged(KeyValueState state, ShardState first) =>
        state.Shard!.Definitions.Version == first.Definitions.Version
        && state.Peek(SystemTables.UnsharedScripts.Name, Databases.SystemDatabase) is null;

    /// <summary>Checks the committed state of a shard after its <see cref="ShardState"/> has changed.</summary>
    public void OnChanged(KeyValueState state, ShardState? before)
    {
        var (shard, old) = (state.Shard!, before?.Definitions.Version ?? 0);
        var version = shard.Definitions.Version;
        if (version < old) throw new SafetyViolationException($"I18: shard {shard.Id} goes back from version {old} to {version}");
        if (version == 0 && (!shard.Listing.HasJoined || shard.IsSuspended)) return;

        var actual = Describe(state);
        if (shard.Id == 0) _versions.TryAdd(version, actual);
        else if (version > old) Copies++;
        if (_versions.GetValueOrDefault(version) is var expected && expected != actual)
            throw new SafetyViolationException($"I18: shard {shard.Id} has '{actual}' as version {version}, which is '{expected}'");
    }

    private static string Describe(KeyValueState state)
    {
        var text = new StringBuilder(state.Users?.ToString());
        foreach (var table in Tables)
        {
            text.Append('|');
            var elements = (state.Peek(table.Name, Databases.SystemDatabase) as CollectionItem)?.Elements ?? default;
            for (var cursor = elements.First; cursor.IsFound; cursor.MoveNext())
                text.Append(Convert.ToHexString(cursor.Key)).Append(Encoding.Latin1.GetString(cursor.Value)).Append(',');
        }

        var indexes = (state.Peek(IndexTable.Table.Name, Databases.SystemDatabase) as CollectionItem)?.Elements ?? default;
        for (var cursor = indexes.First; cursor.IsFound; cursor.MoveNext())
            text.Append('|').Append(Convert.ToHexString([.. cursor.Key, .. new IndexEntry(cursor.Value).Shared]));
        return text.ToString();
    }
}
