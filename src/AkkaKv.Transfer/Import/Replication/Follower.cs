using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Applies the replication streams of the source's shards to the target, until it is asked to stop and has caught up.</summary>
/// <param name="write">Applies atomic units of changes to the target, and returns when they are committed there.</param>
internal sealed class Follower(
    IReadOnlyList<ReplicationLink> links, ChangeQueue queue, Action<IReadOnlyList<List<SourceChange>>> write, CommandTranslator translator)
{
    /// <summary>Stream bytes in one batch. Even the shortest elements stay near what one transaction may write.</summary>
    private const int BatchBytes = 128 * 1024;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of the source's commands that have been applied.</summary>
    public long Applied { get; private set; }

    /// <summary>Returns when the target has every change that the source had made when <paramref name="stop"/> was cancelled.</summary>
    /// <param name="caughtUp">Called once, when the target has everything that the source had at the start.</param>
    /// <exception cref="IOException">A link is dead, or a change cannot be applied.</exception>
    public void Run(Action caughtUp, CancellationToken stop)
    {
        foreach (var link in links)
        {
            link.AppliedOffset = link.SnapshotOffset;
            link.Acknowledge();
        }

        var isBehind = true;
        while (!stop.IsCancellationRequested)
        {
            var isLastBatch = ApplyBatch() < BatchBytes;
            if (isLastBatch && isBehind)
            {
                isBehind = false;
                caughtUp();
            }
        }

        // A quiet link may be a dead one, so each source must confirm where its stream ends. Without INFO, its next PING does.
        var ends = links.Select(static link => link.QuerySourceOffset()).ToList();
        while (ends.Contains(null) && ApplyBatch() >= BatchBytes)
        {
        }

        foreach (var (link, end) in links.Zip(ends, static (link, end) => (link, end ?? link.AppliedOffset + 1)).ToList())
        {
            while (link.AppliedOffset < end)
                ApplyBatch();
        }
    }

    private static bool IsAckRequest(SourceChange change) =>
        change.Command is [var name, var option, ..] && name.Is("REPLCONF") && option.Is("GETACK");

    /// <summary>Applies what has arrived, and returns its length in the streams.</summary>
    private long ApplyBatch()
    {
        var received = queue.Take(BatchBytes, PollInterval);
        var units = received.ConvertAll(unit => unit.Changes.SelectMany(Translate).ToList());
        write(units.FindAll(static unit => unit.Count > 0));
        foreach (var (unit, translated) in received.Zip(units))
        {
            Applied += translated.Count > 0 ? unit.Changes.Count : 0;
            unit.Link.AppliedOffset = unit.EndOffset;
            if (unit.Changes.Exists(IsAckRequest))
                unit.Link.Acknowledge();
        }

        return received.Sum(static unit => unit.Bytes);
    }

    private IEnumerable<SourceChange> Translate(SourceChange change)
    {
        if (links.Count > 1)
            RequireShardLocal(change.Command);
        return CommandTranslator.FindProblem(change) is { } problem
            ? throw new IOException(problem)
            : translator.Translate(change).Select(command => change with { Command = command });
    }

    /// <summary>The streams of shards have no order among each other, and a command for a whole shard would hit all keys here.</summary>
    private static void RequireShardLocal(ReadOnlyMemory<byte>[] command)
    {
        var name = Arg.Upper(command[0]);
        if (name is "RESTORE-ASKING" or "TRIMSLOTS" or "CLUSTER")
            throw new IOException("The source cluster is migrating slots.");
        if (name is "FLUSHALL" or "FLUSHDB" or "SWAPDB" || (name == "FUNCTION" && command.Length > 1 && !command[1].Is("LOAD")))
            throw new IOException($"A shard of the source ran {name}, which cannot be applied to one shard's part of the target.");
    }
}
