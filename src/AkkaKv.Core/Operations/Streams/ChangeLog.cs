using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// The log as a stream that clients read under the name <see cref="Name"/>: each command that has changed something is an entry. Its id is
/// the index of the log's entry and the command's number there, so it means the same on every server. docs/changes.md says what is in it.
/// </summary>
/// <remarks>Callable from any thread that may read files.</remarks>
/// <param name="state">The state of this server.</param>
/// <param name="log">Its log.</param>
public sealed class ChangeLog(KeyValueState state, ILogView log)
{
    public const string NotHere =
        "ERR akkakv:changes is the log of all changes; read it with XREAD or XRANGE, alone and outside of transactions";
    public const string NotWritten = "ERR akkakv:changes is the log of all changes; nobody else writes to it";

    /// <summary>Of the log at a time.</summary>
    private const int PieceBytes = 256 * 1024;

    /// <summary>A reply has as many changes as fit in here, and one at least.</summary>
    private const int ReplyBytesTarget = 1024 * 1024;

    /// <summary>How much is looked through in one go, where nothing is found.</summary>
    private const int LookBytesMax = 16 * 1024 * 1024;

    private readonly OperationReader _reader = new();
    private readonly OperationReader _queuedReader = new();
    private readonly List<Found> _found = [];
    private long _bytes;

    public static ReadOnlySpan<byte> Name => "akkakv:changes"u8;

    /// <summary>True for a read of the log: it belongs to a thread that may read files.</summary>
    public static bool IsReadBy(CommandSpec command, RequestArguments arguments) =>
        command is ILogReading && command.Keys.FirstIn(arguments) is var key && key < arguments.Count && arguments[key].SequenceEqual(Name);

    /// <summary>The id behind all that there is.</summary>
    internal static byte[] EndOf(KeyValueState state) =>
        new StreamId((ulong)state.AppliedIndex.Value, ulong.MaxValue).Format(stackalloc byte[StreamId.TextMax]).ToArray();

    /// <summary>Finds changes behind an id.</summary>
    /// <param name="after">The id.</param>
    /// <param name="last">The last one that is wanted.</param>
    /// <param name="countMax">How many.</param>
    /// <param name="seen">Up to where there are none beside those that were found.</param>
    /// <returns>What is wrong; null when nothing is.</returns>
    internal string? Find(StreamId after, StreamId last, long countMax, out StreamId seen)
    {
        (seen, IsAtEnd) = (after, true);
        var end = LogIndex.Min(state.AppliedIndex, new LogIndex((long)Math.Min(last.Time, long.MaxValue)));
        if (FirstToRead(after) is not { } next) return Gone();
        for (var looked = 0L; next <= end && !IsEnough(countMax);)
        {
            if (looked >= LookBytesMax)
            {
                IsAtEnd = _found.Count > 0;
                return null;
            }

            var entries = log.Read(next, PieceBytes);
            if (entries.Count == 0) return IsOnItsWay(next) ? Wait() : _found.Count > 0 ? null : Gone();
            foreach (var entry in entries)
            {
                if (entry.Index > end || IsEnough(countMax)) break;
                if (!state.Outcomes.TryFind(entry.Position, out var idle)) return Wait(); // It is undone, and soon another one is there.
                Look(entry, idle, after, last, countMax);
                if (!IsEnough(countMax)) seen = new StreamId((ulong)entry.Index.Value, ulong.MaxValue);
                looked += entry.EncodedLength;
                next = entry.Index.Next;
            }
        }

        return null;
    }

    /// <summary>How many were found.</summary>
    internal int Count => _found.Count;

    /// <summary>False when nothing was found so far, and others should have their turn before the search goes on.</summary>
    public bool IsAtEnd { get; private set; } = true;

    /// <summary>There is more, and a moment later it will be on this server's disk.</summary>
    public bool IsEarly { get; private set; }

    /// <summary>That of the last change.</summary>
    internal StreamId LastId => IdOf(state.Outcomes.Last);

    /// <summary>Where the log begins.</summary>
    internal StreamId FirstId =>
        new((ulong)LogIndex.Max(log.First ?? state.AppliedIndex.Next, state.Outcomes.First).Value, 0);

    /// <summary>Writes what was found.</summary>
    /// <param name="reply">Where to.</param>
    /// <param name="replyBytesMax">A change that is longer comes without its request.</param>
    internal void WriteTo(ReplyWriter reply, int replyBytesMax)
    {
        reply.Array(_found.Count);
        foreach (var found in _found) Write(reply, found, replyBytesMax);
    }

    private bool IsEnough(long countMax) => _found.Count >= countMax || _bytes >= ReplyBytesTarget;

    /// <summary>What was applied may be on the disk a moment later.</summary>
    private bool IsOnItsWay(LogIndex index) => log.First is not { } first || index >= first;

    private string? Wait()
    {
        IsEarly = _found.Count == 0;
        return null;
    }

    /// <summary>The entry that has the next change; null when it is not there any more.</summary>
    private LogIndex? FirstToRead(StreamId after)
    {
        var outcomes = state.Outcomes;
        var first = LogIndex.Max(log.First ?? state.AppliedIndex.Next, outcomes.First);
        var index = new LogIndex((long)Math.Min(after.Time, long.MaxValue));
        if (after == StreamId.Zero || (first <= index.Next && after.Number >= int.MaxValue)) return LogIndex.Max(first, index.Next);
        if (first <= index) return index;
        if (IdOf(outcomes.Last) <= after) return state.AppliedIndex.Next;
        var start = outcomes.Start;
        return IdOf(start.Last) <= after && first <= start.After.Next ? start.After.Next : null;
    }

    private string Gone() => string.Create(
        CultureInfo.InvariantCulture,
        $"GONE not all changes behind this id are in this server's log any more: it begins at {FirstId.Time}-0; read the data anew");

    private static StreamId IdOf(Change change) => new((ulong)change.Index.Value, (ulong)change.Number);

    private void Look(Entry entry, ReadOnlySpan<Run> idle, StreamId after, StreamId last, long countMax)
    {
        if (entry.Kind == EntryKind.Barrier) return;
        var payload = KeyValueState.RequestsOf(entry);
        var rest = payload.Span;
        var number = 0;
        while (!rest.IsEmpty)
        {
            Invariant.Holds(RequestCodec.TryRead(ref rest, out var request));
            var commands = request.Commands;
            while (!commands.IsEmpty)
            {
                var begin = commands;
                Invariant.Holds(_reader.TryRead(ref commands, out var command));
                Look(entry, payload, begin[..^commands.Length], ref number, ref idle, after, last, countMax);
                if (command.Operation is not Transaction) continue;
                var queued = Transaction.CommandsOf(command.Arguments);
                while (!queued.IsEmpty)
                {
                    begin = queued;
                    Invariant.Holds(_queuedReader.TryRead(ref queued, out _));
                    Look(entry, payload, begin[..^queued.Length], ref number, ref idle, after, last, countMax);
                }
            }
        }
    }

    private void Look(
        Entry entry, ReadOnlyMemory<byte> payload, ReadOnlySpan<byte> command, ref int number, ref ReadOnlySpan<Run> idle, StreamId after,
        StreamId last, long countMax)
    {
        var id = new StreamId((ulong)entry.Index.Value, (ulong)number++);
        while (!idle.IsEmpty && idle[0].End < number) idle = idle[1..];
        var isIdle = !idle.IsEmpty && idle[0].Begin < number;
        if (isIdle || id <= after || id > last || IsEnough(countMax)) return;
        var offset = (int)Unsafe.ByteOffset(ref MemoryMarshal.GetReference(payload.Span), ref MemoryMarshal.GetReference(command));
        _found.Add(new Found(id, entry.Stamp, payload.Slice(offset, command.Length)));
        _bytes += command.Length;
    }

    private void Write(ReplyWriter reply, Found found, int replyBytesMax)
    {
        var bytes = found.Command.Span;
        Invariant.Holds(_reader.TryRead(ref bytes, out var command));
        var operation = command.Operation;
        var arguments = command.Arguments;
        var places = operation.Keys;
        var (first, last, target) = (places.FirstIn(arguments), places.LastIn(arguments), places.DestinationIn(arguments));
        var keys = (first == 0 || last < first ? 0 : ((last - first) / places.Step) + 1) + (target > 0 ? 1 : 0);
        var hasRequest = !operation.Is(CommandFlags.Internal | CommandFlags.Composed) && 2L * found.Command.Length < replyBytesMax;
        reply.Array(2);
        reply.Id(found.Id);
        reply.Array(2 * (3 + keys + (hasRequest ? 1 : 0)));
        Field(reply, "command"u8, NameOf(operation));
        Field(reply, "database"u8, command.Database);
        Field(reply, "time"u8, found.Stamp);
        for (var (i, key) = (first, 1); key <= keys; i += places.Step, key++)
        {
            if (key == 1) reply.Bulk("key"u8);
            else reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"key{key}"));
            reply.Bulk(arguments[key == keys && target > 0 ? target : i]);
        }

        if (!hasRequest) return;
        reply.Bulk("request"u8);
        reply.Bulk(RequestOf(operation, arguments));
    }

    private static string NameOf(Operation operation) => operation switch
    {
        ExpireIfUnchanged => "expired",
        EvictIfUnchanged => "evicted",
        Transaction => "exec",
        _ => operation.Name,
    };

    /// <summary>The command as a client sends it.</summary>
    private static ReadOnlySpan<byte> RequestOf(Operation operation, RequestArguments arguments)
    {
        var request = new ArrayBufferWriter<byte>();
        RequestWriter.Begin(request, arguments.Count);
        RequestWriter.Argument(request, System.Text.Encoding.ASCII.GetBytes(operation.Name.Split('|')[0].ToUpperInvariant()));
        for (var i = 1; i < arguments.Count; i++) RequestWriter.Argument(request, arguments[i]);
        return request.WrittenSpan;
    }

    private static void Field(ReplyWriter reply, ReadOnlySpan<byte> name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void Field(ReplyWriter reply, ReadOnlySpan<byte> name, long value) =>
        Field(reply, name, value.ToString(CultureInfo.InvariantCulture));

    private readonly record struct Found(StreamId Id, long Stamp, ReadOnlyMemory<byte> Command);
}

/// <summary>A command with which clients read the log, where they name <see cref="ChangeLog.Name"/> first.</summary>
public interface ILogReading
{
    /// <summary>Answers a request that was checked.</summary>
    /// <param name="arguments">The request.</param>
    /// <param name="log">The log.</param>
    /// <param name="reply">Takes the reply.</param>
    /// <param name="replyBytesMax">A longer one would be refused.</param>
    /// <returns>Where nothing was found so far, the request with which to go on; otherwise null.</returns>
    OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply, int replyBytesMax);
}
