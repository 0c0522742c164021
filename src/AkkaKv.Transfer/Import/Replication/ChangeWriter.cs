using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Applies changes to the target exactly once, also across a failover. Each batch is one transaction that watches a marker key and sets it
/// to the batch's number. After an uncertain outcome the marker shows whether the batch was applied; if the first attempt is only delayed,
/// WATCH aborts whichever of the two attempts comes second.
/// </summary>
/// <param name="slots">The target's slots, of which it needs at least one; null if it is not in cluster mode.</param>
internal sealed class ChangeWriter(FailoverConnection target, ImportWarnings warnings, SlotSet? slots = null)
{
    /// <summary>The marker outlives this while it is renewed or expiry is held, and goes by itself if the program is killed.</summary>
    private const string MarkerLifetimeMilliseconds = "600000";

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of the last transaction that was applied.</summary>
    private long _sequence;

    /// <summary>True if the connection watches the marker, and the marker was last seen at <see cref="_sequence"/>.</summary>
    private bool _isWatching;

    public int MarkerDatabase { get; init; } = Limits.DatabasesMax - 1;

    /// <summary>Is a part of the marker's name.</summary>
    public string Subcommand { get; init; } = "import";

    private string Marker => field ??= CreateMarker(slots ?? SlotSet.All);

    /// <summary>Applies the units in order, each of them atomically unless it is too large for one transaction.</summary>
    /// <exception cref="IOException">The target refuses a change, or stays unavailable.</exception>
    public void Write(IReadOnlyList<List<SourceChange>> units)
    {
        if (units.Count == 0 || TryApply([.. units.SelectMany(static unit => unit)]) is not var (culprit, refusal))
            return;
        if (units is [var only])
        {
            // Errors about the size of a transaction name it. Any other error is about one of its commands.
            if (only.Count == 1 || !refusal.Contains("transaction", StringComparison.Ordinal))
                throw Refused(culprit, refusal);
            warnings.Add("A command or transaction of the source was too large for one of the target, and was applied in parts.");
            units = [only[..(only.Count / 2)], only[(only.Count / 2)..]];
        }

        Write([.. units.Take(units.Count / 2)]);
        Write([.. units.Skip(units.Count / 2)]);
    }

    /// <exception cref="IOException">The target has lost writes, or stays unavailable.</exception>
    public void RenewMarker()
    {
        if (TryApply([]) is var (culprit, refusal))
            throw Refused(culprit, refusal);
    }

    /// <summary>Removes the marker. If the target is unavailable, the marker expires instead.</summary>
    public void RemoveMarker()
    {
        try
        {
            if (_sequence > 0)
                target.ExecuteAll([Arg.Command("UNWATCH"), Select(MarkerDatabase), Arg.Command("DEL", Marker)]);
        }
        catch (ServerLostException)
        {
            warnings.Add($"The key '{Marker}' was left in database {MarkerDatabase}. It expires within ten minutes.");
        }
    }

    private string CreateMarker(SlotSet slots)
    {
        while (true)
        {
            if ($"akkakv:{Subcommand}:{Guid.NewGuid():N}" is var name && slots.Contains(HashSlot.Of(Arg.Of(name).Span)))
                return name;
        }
    }

    private static ReadOnlyMemory<byte>[] Select(int database) => Arg.Command("SELECT", database);

    private static IOException Refused(SourceChange change, string error) =>
        new($"The target refused {string.Join(' ', change.Command.Take(2).Select(static argument => Arg.Quote(argument.Span)))}: {error}");

    /// <summary>Returns null when the changes have been applied, or the error with which the target refused all of them.</summary>
    private (SourceChange Culprit, string Error)? TryApply(List<SourceChange> changes)
    {
        var steps = BuildTransaction(changes);
        var commands = steps.ConvertAll(static step => step.Command);
        var isInDoubt = false;
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            string problem;
            try
            {
                if (!_isWatching && WatchMarker() > _sequence)
                    break;

                // The WATCH for the next batch travels with this one. It is confirmed before that batch is sent, as it must be.
                _isWatching = false;
                var replies = target.ExecuteAll([Arg.Command("MULTI"), .. commands, Arg.Command("EXEC"), Arg.Command("WATCH", Marker)]);
                var outcome = replies[^2];
                if (outcome.Kind == RespKind.Array)
                {
                    _isWatching = !replies[^1].IsError;
                    if (outcome.Items.Zip(steps).FirstOrDefault(static pair => pair.First.IsError) is ({ } failure, var step))
                        throw Refused(step, failure.Text);
                    break;
                }

                var error = replies.FirstOrDefault(static reply => reply.IsError);
                if (outcome.IsError && !error!.IsWorthRepeating())
                {
                    var culprit = steps.Where((_, i) => replies[1 + i].IsError).Concat(changes).Concat(steps).First();
                    return isInDoubt ? throw Refused(culprit, error!.Text) : (culprit, error!.Text);
                }

                isInDoubt |= outcome.IsUncertain();
                problem = error?.Text ?? "the transaction was aborted";
            }
            catch (ServerLostException lost)
            {
                _isWatching = false;
                isInDoubt = true;
                problem = lost.Message;
            }

            if (Stopwatch.GetElapsedTime(started) > RetryTimeout)
                throw new IOException($"The target accepted no write for {RetryTimeout.TotalSeconds:0} s: {problem}");
            Thread.Sleep(RetryPause);
        }

        _sequence++;
        return null;
    }

    /// <summary>Watches the marker and returns its value.</summary>
    private long WatchMarker()
    {
        // The connection may be a new one. In cluster mode, it could not combine the marker with keys of other slots.
        ReadOnlyMemory<byte>[][] setup = slots is null ? [] : [Arg.Command("STAGE", "CROSSSLOT")];
        var replies = target.ExecuteAll(
            [.. setup, Arg.Command("UNWATCH"), Select(MarkerDatabase), Arg.Command("WATCH", Marker), Arg.Command("GET", Marker)]);
        if (replies.FirstOrDefault(static reply => reply.IsError) is { } error)
        {
            throw error.IsWorthRepeating()
                ? new ServerLostException(error.Text)
                : new IOException($"The target refused a read: {error.Text}");
        }

        var value = RespNumber.TryParse(replies[^1].Bytes.Span, out var number) ? number : 0;
        return value >= _sequence
            ? value
            : throw new IOException($"Another client removed the key '{Marker}' from the target, or the target has lost writes.");
    }

    /// <summary>Returns the commands between MULTI and EXEC.</summary>
    private List<SourceChange> BuildTransaction(List<SourceChange> changes)
    {
        var steps = new List<SourceChange>();
        var database = MarkerDatabase;
        if (changes.Any(static change => change.Command[0].Is("SWAPDB"))) // It would carry the marker to another database.
            changes = [new SourceChange(MarkerDatabase, Arg.Command("DEL", Marker)), .. changes];
        var setMarker = Arg.Command("SET", Marker, $"{_sequence + 1}", "PX", MarkerLifetimeMilliseconds);
        foreach (var change in changes.Append(new SourceChange(MarkerDatabase, setMarker)))
        {
            if (change.Database != database)
            {
                database = change.Database;
                steps.Add(new SourceChange(database, Select(database)));
            }

            steps.Add(change);
        }

        return steps;
    }
}
