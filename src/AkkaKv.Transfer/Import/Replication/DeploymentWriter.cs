using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Applies changes to the shards of their keys, through one <see cref="ChangeWriter"/> for each shard that has slots.</summary>
internal sealed class DeploymentWriter : IDisposable
{
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    private readonly CommandDistributor _distributor;
    private readonly ImportWarnings _warnings;
    private readonly List<FailoverConnection> _connections;
    private readonly List<ChangeWriter> _writers;

    /// <summary>The connection to shard 0, which changes the functions of all shards; null outside a deployment.</summary>
    private readonly ServerRotation? _functions;

    /// <param name="map">The shards, whose slots must not move.</param>
    public DeploymentWriter(DeploymentMap map, ImportWarnings warnings)
    {
        var shards = map.Shards.Where(static shard => !shard.Slots.IsEmpty).ToList();
        _distributor = new CommandDistributor(shards.ConvertAll(static shard => shard.Slots));
        _warnings = warnings;
        _connections = shards.ConvertAll(static shard => new FailoverConnection(shard.Servers));
        _writers =
            [.. shards.Zip(_connections, (shard, target) => new ChangeWriter(target, warnings, map.IsClusterMode ? shard.Slots : null))];
        _functions = map.Directory is null
            ? null
            : new ServerRotation(map.Shards[0].Servers) { ReplyTimeout = StagingClient.ReplyTimeout };
    }

    /// <summary>Applies the units. Each shard receives its part of them in order, and its part of each unit atomically.</summary>
    /// <exception cref="IOException">A change cannot be divided among the shards, or a shard refuses it or stays unavailable.</exception>
    public void Write(IReadOnlyList<List<SourceChange>> units)
    {
        var parts = _writers.ConvertAll(static _ => new List<List<SourceChange>>());
        var functionChanges = new List<ReadOnlyMemory<byte>[]>();
        foreach (var unit in units)
        {
            var isFunctionChange = unit.ToLookup(change => _functions is not null && change.Command[0].Is("FUNCTION"));
            functionChanges.AddRange(isFunctionChange[true].Select(static change => change.Command));
            var byShard = isFunctionChange[false]
                .SelectMany(change => _distributor.Distribute(change.Command), static (change, routed) => (change.Database, routed))
                .ToLookup(static pair => pair.routed.Shard, static pair => new SourceChange(pair.Database, pair.routed.Command));
            if (byShard.Count > 1)
                _warnings.Add("A command or transaction of the source affects several shards. Each shard applies its part separately.");
            foreach (var part in byShard)
                parts[part.Key].Add([.. part]);
        }

        functionChanges.ForEach(ChangeFunctions);
        foreach (var (writer, part) in _writers.Zip(parts))
            writer.Write(part);
    }

    /// <summary>Removes the markers of the writers, and disconnects.</summary>
    public void Dispose()
    {
        _writers.ForEach(static writer => writer.RemoveMarker());
        _connections.ForEach(static connection => connection.Dispose());
        _functions?.Dispose();
    }

    /// <summary>A deployment refuses FUNCTION in a transaction. The command is idempotent there, so it needs no marker.</summary>
    private void ChangeFunctions(ReadOnlyMemory<byte>[] command)
    {
        if (_functions!.ExecuteIdempotent(RetryTimeout, command) is { IsError: true } reply && !reply.IsAcceptedChange())
            throw new IOException($"The target refused a FUNCTION command: {reply.Text}");
    }
}
