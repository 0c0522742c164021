using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Applies changes to the shards of their keys, through one <see cref="ChangeWriter"/> for each shard that has slots.</summary>
internal sealed class DeploymentWriter : IDisposable
{
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The errors for a change of indexes whose first attempt has taken effect.</summary>
    private static readonly string[] Repetitions =
        ["Index already exists", "Unknown Index name", "Alias does not exist", "Duplicate field in schema"];

    private readonly CommandDistributor _distributor;
    private readonly ImportWarnings _warnings;
    private readonly List<FailoverConnection> _connections;
    private readonly List<ChangeWriter> _writers;

    /// <summary>The connection to shard 0, which changes the functions and indexes of all shards; null outside a deployment.</summary>
    private readonly ServerRotation? _definitions;

    /// <param name="map">The shards, whose slots must not move.</param>
    public DeploymentWriter(DeploymentMap map, ImportWarnings warnings)
    {
        var shards = map.Shards.Where(static shard => !shard.Slots.IsEmpty).ToList();
        _distributor = new CommandDistributor(shards.ConvertAll(static shard => shard.Slots));
        _warnings = warnings;
        _connections = shards.ConvertAll(static shard => new FailoverConnection(shard.Servers));
        _writers =
            [.. shards.Zip(_connections, (shard, target) => new ChangeWriter(target, warnings, map.IsClusterMode ? shard.Slots : null))];
        _definitions = map.Directory is null
            ? null
            : new ServerRotation(map.Shards[0].Servers) { ReplyTimeout = StagingClient.ReplyTimeout };
    }

    /// <summary>Applies the units. Each shard receives its part of them in order, and its part of each unit atomically.</summary>
    /// <exception cref="IOException">A change cannot be divided among the shards, or a shard refuses it or stays unavailable.</exception>
    public void Write(IReadOnlyList<List<SourceChange>> units)
    {
        var parts = _writers.ConvertAll(static _ => new List<List<SourceChange>>());
        var definitionChanges = new List<SourceChange>();
        foreach (var unit in units)
        {
            definitionChanges.AddRange(unit.Where(change => IsDefinition(change) || (_definitions is not null && change.DropsIndexes)));
            var byShard = unit.Where(change => !IsDefinition(change))
                .SelectMany(change => _distributor.Distribute(change.Command), static (change, routed) => (change.Database, routed))
                .ToLookup(static pair => pair.routed.Shard, static pair => new SourceChange(pair.Database, pair.routed.Command));
            if (byShard.Count > 1)
                _warnings.Add("A command or transaction of the source affects several shards. Each shard applies its part separately.");
            foreach (var part in byShard)
                parts[part.Key].Add([.. part]);
        }

        definitionChanges.ForEach(ChangeDefinitions);
        foreach (var (writer, part) in _writers.Zip(parts))
            writer.Write(part);
    }

    /// <summary>Removes the markers of the writers, and disconnects.</summary>
    public void Dispose()
    {
        _writers.ForEach(static writer => writer.RemoveMarker());
        _connections.ForEach(static connection => connection.Dispose());
        _definitions?.Dispose();
    }

    /// <summary>A deployment refuses these commands in a transaction. They may be repeated there, so they need no marker.</summary>
    private bool IsDefinition(SourceChange change) =>
        _definitions is not null && (change.Command[0].Is("FUNCTION") || SearchTranslator.Handles(Arg.Upper(change.Command[0])));

    private void ChangeDefinitions(SourceChange change)
    {
        if (change.Command is [var command, var index, _] && command.Is("FT.DROPINDEX"))
        {
            throw new IOException(
                $"The source drops index {Arg.Quote(index.Span)} with its documents, which a deployment of shards cannot do.");
        }

        if (!change.DropsIndexes)
        {
            Execute(change.Command);
            return;
        }

        // The flush of a shard keeps the indexes. Below feature level 6, the target has none, and replies with ERR.
        var list = _definitions!.ExecuteIdempotent(RetryTimeout, Arg.Command("FT._LIST"));
        if (list.IsError && !list.Text.StartsWith("ERR ", StringComparison.Ordinal))
            throw new IOException($"The target refused to list its indexes: {list.Text}");
        foreach (var name in list.Items)
            Execute(Arg.Command("FT.DROPINDEX", name.Bytes));
    }

    private void Execute(ReadOnlyMemory<byte>[] command)
    {
        var reply = _definitions!.ExecuteIdempotent(RetryTimeout, command);
        var isRepetition = Array.Exists(Repetitions, text => reply.Text.StartsWith(text, StringComparison.Ordinal));
        if (reply.IsError && !reply.IsAcceptedChange() && !isRepetition)
            throw new IOException($"The target refused a {Arg.Upper(command[0])} command: {reply.Text}");
        if (reply.IsError && isRepetition)
        {
            _warnings.AddAboutIndex(
                $"{Arg.Upper(command[0])} {Arg.Quote(command[1].Span)} got '{reply.Text}'. Unless the command was repeated after a "
                + "failover, the target has another definition than the source; compare their FT.INFO.");
        }
    }
}
