using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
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
/// <remarks>May be used on any thread that is allowed to read files.</remarks>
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

    /// <inheritdoc cref="CommandPosition.EndOfEntry"/>
    private const ulong EndOfEntry = CommandPosition.EndOfEntry;

    private readonly OperationReader _reader = new() { MayAllocate = allowance.Fits };
    private readonly OperationReader _queuedReader = new() { MayAllocate = allowance.Fits };
    private readonly ChangeWriter _writer = new(replyBytesMax);
    private readonly List<ChangeRecord> _found = [];
    private readonly ChangeIds _ids = new(state);

    /// <summary>Where this read ends. It is taken once, because entries are applied meanwhile.</summary>
    private readonly StreamId _lastChange = LastChangeOf(state);
    private long _bytes;

    /// <summary>Returns true if the request reads the change log. It must then run on a thread that may read files.</summary>
    public static bool IsReadBy(CommandSpec command, RequestArguments arguments) =>
        command is IChangeLogCommand && command.Keys.FirstIn(arguments) is var key && key < arguments.Count
            && arguments[key].SequenceEqual(ChangeLogKey.Name);

    /// <summary>Returns an id that follows all changes applied so far.</summary>
    internal static byte[] EndOf(KeyValueState state) =>
        new StreamId((ulong)state.AppliedIndex.Value, ulong.MaxValue).Format(stackalloc byte[StreamId.TextMax]).ToArray();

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
    /// <param name="seen">The id up to which all changes have been collected.</param>
    /// <returns>The error reply, or null on success.</returns>
    internal string? Find(ReadOnlySpan<byte> start, StreamId after, StreamId last, long countMax, out StreamId seen)
    {
        seen = after;
        if (_ids.IsForeign(start)) return ForeignIdError;
        var error = FindPositions(_ids.ToPosition(after), _ids.ToPosition(last), countMax, out var position);
        seen = _ids.ToId(position == _ids.ToPosition(after) ? after : position);
        return error;
    }

    /// <summary>Returns the first id that follows another.</summary>
    internal StreamId Next(StreamId id) => _ids.ToId(id.Next);

    private string? FindPositions(StreamId after, StreamId last, long countMax, out StreamId seen)
    {
        (seen, IsAtEnd) = (after, true);

        // XRANGE passes the id before its start. If it starts at the end of an entry, that entry need not be retained.
        if (after.Number == EndOfEntry - 1) after = after.Next;
        if (after >= _lastChange) return null;
        var end = new LogIndex((long)Math.Min(last.Time, _lastChange.Time));
        if (FirstToRead(after) is not { } next) return CompactedError();

        // A reader that blocks with the id 0 needs a position, or it would not notice a later gap.
        if (next > end) seen = new StreamId((ulong)next.Previous.Value, ulong.MaxValue);
        for (var scannedBytes = 0L; next <= end && !IsEnough(countMax);)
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
                if (entry.Index > end || IsEnough(countMax)) break;
                if (!state.Outcomes.TryFind(entry.Position, out var noOps)) return RetryLater(); // The entry is being replaced.
                if (!TryCollect(entry, noOps, after, last, countMax)) return _found.Count > 0 ? null : UploadError(entry.Index);
                if (!IsEnough(countMax)) seen = new StreamId((ulong)entry.Index.Value, ulong.MaxValue);
                scannedBytes += entry.EncodedLength;
                next = entry.Index.Next;
            }

            // Only a change keeps its entry.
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
    internal StreamId BeforeLastId => _ids.ToId(_lastChange.Number == EndOfEntry ? _lastChange : _lastChange.Previous);

    /// <summary>The id at which the retained log begins.</summary>
    internal StreamId FirstId =>
        _ids.ToId(new((ulong)LogIndex.Max(log.First ?? state.AppliedIndex.Next, state.Outcomes.First).Value, 0));

    /// <summary>Writes the collected changes.</summary>
    internal void WriteTo(ReplyWriter reply)
    {
        reply.Array(_found.Count);
        foreach (var found in _found)
        {
            reply.Array(2);
            reply.WriteId(_ids.ToId(found.Id));
            _writer.Write(reply, found.Command.Span, found.Timestamp);
        }
    }

    private bool IsEnough(long countMax) => _found.Count >= countMax || _bytes >= ReplyBytesTarget || allowance.IsExceeded;

    /// <summary>Returns true if the entry has not been compacted. An entry can be applied shortly before it reaches the disk.</summary>
    private bool IsRetained(LogIndex index) => log.First is not { } first || index >= first;

    private string? RetryLater()
    {
        IsAwaitingDisk = _found.Count == 0;
        return null;
    }

    /// <summary>Returns the index of the log entry to read next, or null if it is no longer retained.</summary>
    private LogIndex? FirstToRead(StreamId after)
    {
        var outcomes = state.Outcomes;
        var first = LogIndex.Max(log.First ?? state.AppliedIndex.Next, outcomes.First);
        var index = new LogIndex((long)Math.Min(after.Time, long.MaxValue));
        var afterPause = outcomes.UnchangedUpTo(new CommandPosition(index, (int)Math.Min(after.Number, EndOfEntry))).Next;
        if (afterPause > index && first <= afterPause) return afterPause;
        if (after == StreamId.Zero || (first <= index.Next && after.Number >= EndOfEntry)) return LogIndex.Max(first, index.Next);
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
    private static StreamId LastChangeOf(KeyValueState state) =>
        state.Outcomes.Last is var last && last == default ? new(0, EndOfEntry) : new((ulong)last.Index.Value, (ulong)last.Number);

    /// <summary>Collects the changes of one entry. Returns false at an uploaded command that cannot be reassembled.</summary>
    private bool TryCollect(Entry entry, ReadOnlySpan<CommandRange> noOps, StreamId after, StreamId last, long countMax)
    {
        if (entry.Kind == EntryKind.Barrier) return true;
        var payload = KeyValueState.RequestsOf(entry);
        var remaining = payload.Span;
        var number = 0;
        while (!remaining.IsEmpty && !IsEnough(countMax))
        {
            Invariant.Holds(RequestCodec.TryRead(ref remaining, out var request));
            var commands = request.Commands;
            while (!commands.IsEmpty && !IsEnough(countMax))
            {
                var upload = CollectNext(entry, payload, ref commands, ref number, ref noOps, after, last, countMax);
                if (upload is not { } manifest) continue;
                if (IsEnough(countMax) || !HasChange(entry.Index, new CommandRange(number, number + manifest.Commands), noOps, after, last))
                {
                    number += manifest.Commands;
                    continue;
                }

                if (LoggedUpload.Read(log, allowance, request.SessionId, manifest, entry.Index) is not { } uploaded)
                    return allowance.IsExceeded;
                ReadOnlySpan<byte> command = uploaded;
                CollectNext(entry, uploaded, ref command, ref number, ref noOps, after, last, countMax);
            }
        }

        return true;
    }

    /// <summary>Returns true if one of the commands changed data and has an id in the requested range.</summary>
    private static bool HasChange(LogIndex index, CommandRange commands, ReadOnlySpan<CommandRange> noOps, StreamId after, StreamId last)
    {
        var requested = after.Time < (ulong)index.Value ? 0 : (long)Math.Min(after.Number, EndOfEntry) + 1;
        var first = Math.Max(commands.Begin, requested);
        foreach (var range in noOps)
            if (range.Begin <= first && first < range.End) first = range.End;
        return first < commands.End && new StreamId((ulong)index.Value, (ulong)first) <= last;
    }

    /// <summary>Collects the first command, and those that it has queued. Returns the manifest if it commits an upload.</summary>
    private UploadManifest? CollectNext(
        Entry entry, ReadOnlyMemory<byte> payload, scoped ref ReadOnlySpan<byte> commands, ref int number,
        scoped ref ReadOnlySpan<CommandRange> noOps, StreamId after, StreamId last, long countMax)
    {
        var begin = commands;
        Invariant.Holds(_reader.TryRead(ref commands, out var command) || allowance.IsExceeded);
        if (allowance.IsExceeded) return null;
        Collect(entry, payload, command, begin[..^commands.Length], ref number, ref noOps, after, last, countMax);
        if (command.Operation is UploadCommit) return UploadCommit.ManifestOf(command.Arguments);
        if (command.Operation.InnerNumbersOf(command.Arguments) == 0) return null;
        for (var queued = command.Operation.InnerCommandsOf(command.Arguments, _queuedReader); queued.MoveNext();)
            Collect(entry, payload, queued.Current, queued.Encoded, ref number, ref noOps, after, last, countMax);
        return null;
    }

    private void Collect(
        Entry entry, ReadOnlyMemory<byte> payload, scoped in OperationFrame decoded, scoped ReadOnlySpan<byte> command, ref int number,
        scoped ref ReadOnlySpan<CommandRange> noOps, StreamId after, StreamId last, long countMax)
    {
        var id = new StreamId((ulong)entry.Index.Value, (ulong)number++);
        while (!noOps.IsEmpty && noOps[0].End < number) noOps = noOps[1..];
        var isNoOp = !noOps.IsEmpty && noOps[0].Begin < number;
        if (isNoOp || id <= after || id > last || IsEnough(countMax)) return;
        if (!allowance.TryUse(_writer.MemoryOf(decoded, command.Length))) return;
        var offset = (int)Unsafe.ByteOffset(ref MemoryMarshal.GetReference(payload.Span), ref MemoryMarshal.GetReference(command));
        _found.Add(new ChangeRecord(id, entry.Timestamp, payload.Slice(offset, command.Length)));
        _bytes += command.Length;
    }

    private readonly record struct ChangeRecord(StreamId Id, long Timestamp, ReadOnlyMemory<byte> Command);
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
