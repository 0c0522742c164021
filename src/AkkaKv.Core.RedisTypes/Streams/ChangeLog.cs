using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Exposes the log as a stream that clients read under <see cref="ChangeLogKey"/>. Each command that changed data is one stream entry. Its
/// id is the log index and the command's number within that log entry, so ids are the same on every server (see <see cref="ChangeIds"/>).
/// docs/changes.md describes the fields.
/// </summary>
/// <remarks>An instance serves one read, on any thread that is allowed to read files.</remarks>
/// <param name="state">This server's state.</param>
/// <param name="log">This server's log.</param>
/// <param name="replyBytesMax">The reply size limit. A change that would exceed it is written without its request.</param>
/// <param name="allowance">The memory for the log's entries and for the reply.</param>
internal sealed class ChangeLog(KeyValueState state, ILogView log, int replyBytesMax, ReadAllowance allowance)
{
    public const string UnsupportedRead =
        "ERR akkakv:changes can be read only with XRANGE, or with XREAD as its only stream, and not in a script or transaction";

    private const string ForeignIdError = "GONE this id is from another cluster, or from before a restore or an import; reload the data";

    /// <summary>The number of bytes read from the log at a time.</summary>
    private const int ChunkBytes = 256 * 1024;

    /// <summary>The size at which a reply stops growing. A reply can always hold one change.</summary>
    private const int ReplyBytesTarget = 1024 * 1024;

    /// <summary>The number of log bytes scanned before a search yields to other clients.</summary>
    private const int ScanBytesMax = 16 * 1024 * 1024;

    private readonly OperationReader _reader = new() { MayAllocate = allowance.Fits };
    private readonly OperationReader _queuedReader = new() { MayAllocate = allowance.Fits };
    private readonly ChangeWriter _writer = new(replyBytesMax);
    private readonly List<ChangeRecord> _found = [];
    private readonly ChangeIds _ids = new(state);

    /// <summary>Where this read ends. It is taken once, because entries are applied meanwhile.</summary>
    private readonly CommandPosition _lastChange = LastChangeOf(state);

    // The requested changes are those after the first position, up to and including the second.
    private CommandPosition _after;
    private CommandPosition _last;
    private long _countMax;

    /// <summary>The last entry that has been searched to its end; null if there is none.</summary>
    private LogIndex? _searched;
    private long _bytes;

    /// <summary>Returns true if the request reads the change log. It must then run on a thread that may read files.</summary>
    public static bool IsReadBy(CommandSpec command, RequestArguments arguments) =>
        command is IChangeLogCommand && command.Keys.FirstIn(arguments) is var key && key < arguments.Count
            && arguments[key].SequenceEqual(ChangeLogKey.Name);

    /// <summary>Implements <see cref="CommandSpec.ReachIn"/> for an <see cref="IChangeLogCommand"/>.</summary>
    public static KeyReach? ReachOf(CommandSpec command, RequestArguments arguments) =>
        IsReadBy(command, arguments) ? KeyReach.ChangeLog : null;

    /// <summary>Returns an id that follows all changes applied so far.</summary>
    internal static byte[] EndOf(KeyValueState state) =>
        ChangeIds.UpperBoundOf(state.AppliedIndex).Format(stackalloc byte[StreamId.TextMax]).ToArray();

    /// <summary>Returns true if a reader with this id has nothing to receive yet, neither a change nor an error.</summary>
    internal static bool IsUpToDate(ReadOnlySpan<byte> id, KeyValueState state)
    {
        var ids = new ChangeIds(state);
        return StreamId.TryParse(id, 0, out var seen) && ids.ToPosition(seen) >= LastChangeOf(state) && !ids.IsForeign(id);
    }

    /// <summary>Collects the changes after an id.</summary>
    /// <param name="start">The argument from which <paramref name="after"/> is derived.</param>
    /// <param name="after">The exclusive lower bound.</param>
    /// <param name="last">The inclusive upper bound.</param>
    /// <param name="countMax">The maximum number of changes.</param>
    /// <returns>The error reply, or null on success.</returns>
    internal string? Find(ReadOnlySpan<byte> start, StreamId after, StreamId last, long countMax)
    {
        if (_ids.IsForeign(start)) return ForeignIdError;
        _after = _ids.ToPosition(after);
        _last = _ids.ToPosition(last);
        _countMax = countMax;
        return _after >= _lastChange ? null : Search();
    }

    /// <summary>Returns the exclusive lower bound with which a read that has found nothing is continued.</summary>
    /// <param name="after">The bound that was passed to <see cref="Find"/>.</param>
    internal StreamId ResumeAfter(StreamId after) => _searched is { } entry ? ChangeIds.UpperBoundOf(entry) : _ids.WithTag(after);

    /// <summary>Like <see cref="ResumeAfter"/>, but returns an inclusive bound.</summary>
    internal StreamId ResumeAt(StreamId after) => _ids.WithTag(ResumeAfter(after).Next);

    private string? Search()
    {
        var end = LogIndex.Min(_last.Index, _lastChange.Index);
        if (FirstToRead() is not { } next) return CompactedError();

        // A reader that blocks with the id 0 needs a position, or it would not notice a later gap.
        if (next > end) _searched = next.Previous;
        var scannedBytes = 0L;
        while (next <= end && !IsEnough)
        {
            if (scannedBytes >= ScanBytesMax)
            {
                IsAtEnd = _found.Count > 0;
                return null;
            }

            var (usedBytes, found) = (allowance.UsedBytes, _found.Count);
            var entries = allowance.Read(log, next, ChunkBytes);
            if (allowance.IsExceeded) return null;
            if (entries.Count == 0) return IsRetained(next) ? RetryLater() : _found.Count > 0 ? null : CompactedError();
            foreach (var entry in entries)
            {
                if (entry.Index > end || IsEnough) break;
                if (!state.Outcomes.TryFind(entry.Position, out var noOps)) return RetryLater(); // The entry is being replaced.
                if (!TryCollect(entry, noOps)) return _found.Count > 0 ? null : UploadError(entry.Index);
                if (!IsEnough) _searched = entry.Index;
                scannedBytes += entry.EncodedLength;
                next = entry.Index.Next;
            }

            // Entries without a collected change are no longer referenced, so their memory is available again.
            if (_found.Count == found) allowance.UsedBytes = usedBytes;
        }

        return null;
    }

    /// <summary>The number of changes collected.</summary>
    internal int Count => _found.Count;

    /// <summary>
    /// False if the search reached its scan limit without a result. It then continues after other clients have been served.
    /// </summary>
    public bool IsAtEnd { get; private set; } = true;

    /// <summary>The allowance with which the read must be repeated, because not even one change has fit; otherwise 0.</summary>
    public long NeededBytes => _found.Count == 0 && allowance.IsExceeded ? allowance.NeededBytes + ChunkBytes : 0;

    /// <summary>True if the next change has been applied but is not yet readable from this server's disk.</summary>
    public bool IsAwaitingDisk { get; private set; }

    /// <summary>The id of the most recent change.</summary>
    internal StreamId LastId => _ids.ToId(_lastChange);

    /// <summary>The id just before the most recent change, or <see cref="LastId"/> if that is the end of an entry.</summary>
    internal StreamId BeforeLastId =>
        _lastChange.IsEndOfEntry ? LastId
        : _lastChange.Number == 0 ? ChangeIds.UpperBoundOf(_lastChange.Index.Previous)
        : LastId.Previous;

    /// <summary>The id at which the retained log begins.</summary>
    internal StreamId FirstId => _ids.ToId(new CommandPosition(FirstRetained, 0));

    private LogIndex FirstRetained => LogIndex.Max(log.First ?? state.AppliedIndex.Next, state.Outcomes.First);

    /// <summary>Writes the collected changes.</summary>
    internal void WriteTo(ReplyWriter reply)
    {
        reply.Array(_found.Count);
        foreach (var found in _found)
        {
            reply.Array(2);
            reply.WriteId(_ids.ToId(found.Position));
            _writer.Write(reply, found.Command.Span, found.Timestamp);
        }
    }

    private bool IsEnough => _found.Count >= _countMax || _bytes >= ReplyBytesTarget || allowance.IsExceeded;

    /// <summary>Returns true if the entry has not been compacted. An entry can be applied shortly before it reaches the disk.</summary>
    private bool IsRetained(LogIndex index) => log.First is not { } first || index >= first;

    private string? RetryLater()
    {
        IsAwaitingDisk = _found.Count == 0;
        return null;
    }

    /// <summary>Returns the index of the log entry to read next, or null if it is no longer retained.</summary>
    private LogIndex? FirstToRead()
    {
        var first = FirstRetained;
        var index = _after.Index;
        var afterPause = state.Outcomes.UnchangedUpTo(_after).Next;
        if (afterPause > index && first <= afterPause) return afterPause;
        if (_after == default || (first <= index.Next && _after.IsEndOfEntry)) return LogIndex.Max(first, index.Next);
        return first <= index ? index : null;
    }

    private string CompactedError() => string.Create(
        CultureInfo.InvariantCulture,
        $"GONE this server's log no longer has all changes after this id: it begins at {FirstId}; reload the data");

    private static string UploadError(LogIndex index) => string.Create(
        CultureInfo.InvariantCulture,
        $"GONE the change at {index.Value}-0 exceeds {LoggedUpload.BytesMax} bytes or is no longer in this server's log; reload the data");

    /// <summary>
    /// Returns the position of the most recent change, or the end of the entry of a later restore or slot move. In a new store it is the
    /// end of entry 0, and not 0-0, because that id means "the oldest retained change", and so hides a gap.
    /// </summary>
    private static CommandPosition LastChangeOf(KeyValueState state) =>
        state.Outcomes.Last is var last && last == default ? CommandPosition.EndOf(LogIndex.Zero) : last;

    /// <summary>Collects the changes of one entry. Returns false at an uploaded command that cannot be reassembled.</summary>
    private bool TryCollect(Entry entry, ReadOnlySpan<CommandRange> noOps)
    {
        if (entry.Kind == EntryKind.Barrier) return true;
        var payload = KeyValueState.RequestsOf(entry);
        var remaining = payload.Span;
        var number = 0;
        while (!remaining.IsEmpty && !IsEnough)
        {
            Invariant.Holds(RequestCodec.TryRead(ref remaining, out var request));
            var commands = request.Commands;
            while (!commands.IsEmpty && !IsEnough)
            {
                var upload = CollectNext(entry, payload, ref commands, ref number, ref noOps);
                if (upload is not { } manifest) continue;
                if (IsEnough || !HasChange(entry.Index, new CommandRange(number, number + manifest.Commands), noOps))
                {
                    number += manifest.Commands;
                    continue;
                }

                if (LoggedUpload.Read(log, allowance, request.SessionId, manifest, entry.Index) is not { } uploaded)
                    return allowance.IsExceeded;
                ReadOnlySpan<byte> command = uploaded;
                CollectNext(entry, uploaded, ref command, ref number, ref noOps);
            }
        }

        return true;
    }

    /// <summary>Returns true if one of the commands changed data and has an id in the requested range.</summary>
    private bool HasChange(LogIndex index, CommandRange commands, ReadOnlySpan<CommandRange> noOps)
    {
        var requested = _after.Index < index ? 0 : _after.Number + 1L;
        var first = Math.Max(commands.Begin, requested);
        foreach (var range in noOps)
            if (range.Begin <= first && first < range.End) first = range.End;
        return first < commands.End && new CommandPosition(index, (int)first) <= _last;
    }

    /// <summary>Collects the first command, and those that it has queued. Returns the manifest if it commits an upload.</summary>
    private UploadManifest? CollectNext(
        Entry entry, ReadOnlyMemory<byte> payload, scoped ref ReadOnlySpan<byte> commands, ref int number,
        scoped ref ReadOnlySpan<CommandRange> noOps)
    {
        var begin = commands;
        Invariant.Holds(_reader.TryRead(ref commands, out var command) || allowance.IsExceeded);
        if (allowance.IsExceeded) return null;
        Collect(entry, payload, command, begin[..^commands.Length], ref number, ref noOps);
        if (command.Operation is UploadCommit) return UploadCommit.ManifestOf(command.Arguments);
        if (command.Operation.InnerNumbersOf(command.Arguments) == 0) return null;
        for (var queued = command.Operation.InnerCommandsOf(command.Arguments, _queuedReader); queued.MoveNext();)
            Collect(entry, payload, queued.Current, queued.Encoded, ref number, ref noOps);
        return null;
    }

    private void Collect(
        Entry entry, ReadOnlyMemory<byte> payload, scoped in OperationFrame decoded, scoped ReadOnlySpan<byte> command, ref int number,
        scoped ref ReadOnlySpan<CommandRange> noOps)
    {
        var position = new CommandPosition(entry.Index, number++);
        while (!noOps.IsEmpty && noOps[0].End < number) noOps = noOps[1..];
        var isNoOp = !noOps.IsEmpty && noOps[0].Begin < number;
        if (isNoOp || position <= _after || position > _last || IsEnough) return;
        if (!allowance.TryUse(_writer.MemoryOf(decoded, command.Length))) return;
        var offset = (int)Unsafe.ByteOffset(ref MemoryMarshal.GetReference(payload.Span), ref MemoryMarshal.GetReference(command));
        _found.Add(new ChangeRecord(position, entry.Timestamp, payload.Slice(offset, command.Length)));
        _bytes += command.Length;
    }

    private readonly record struct ChangeRecord(CommandPosition Position, long Timestamp, ReadOnlyMemory<byte> Command);
}

/// <summary>A command that reads the change log when its first key is <see cref="ChangeLogKey.Name"/>.</summary>
internal interface IChangeLogCommand
{
    /// <summary>Executes a validated request against the change log.</summary>
    /// <param name="arguments">The request.</param>
    /// <param name="log">The change log.</param>
    /// <param name="reply">The reply to write to.</param>
    /// <returns>The request to continue with if nothing has been found yet, otherwise null.</returns>
    OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply);
}
