using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Replies with the id of the new entry, or with nil if NOMKSTREAM is given and the stream does not exist.</summary>
internal sealed class XAdd() : Operation(
    310, "stream",
    "XADD key [NOMKSTREAM] [" + ReferenceOption.Syntax + "] [" + TrimOptions.Syntax + "] *|id field value [field value ...]",
    "Adds an entry to a stream.", CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments)
    {
        var options = TrimOptions.Read(arguments, isAdd: true);
        if (options.Error is not null) return options.Error;
        if (options.End < arguments.Count && CheckId(arguments[options.End]) is { } error) return error;
        var fields = arguments.Count - options.End - 1;
        return fields < 2 || fields % 2 != 0 ? Errors.WrongNumberOfArguments(Name) : null;
    }

    internal override void Run(ref Execution x)
    {
        var options = TrimOptions.Read(x.Arguments, isAdd: true);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream, out var writer)) return;
        if (options.NeedsStream && !stream.Exists)
        {
            x.Reply.Null();
            return;
        }

        if (stream.Metadata.Last == StreamId.Max)
        {
            x.Reply.Error("ERR The stream has exhausted the last possible ID, unable to add more items");
            return;
        }

        if (!TryChooseId(x[options.End], stream.Metadata.Last, (ulong)x.Now, out var id))
        {
            x.Reply.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item");
            return;
        }

        if (!x.Budget.TryFit(2 * (x.InputBytes + x.Count))) return;
        stream = stream.Add(id, EntryFields.Encode(x.Arguments, options.End + 1), options.MayFail ? null : writer);
        if (!options.TryTrim(ref x, ref stream, out var removed)) return;
        x.Write(target, stream, 1, copiedBytes: 0);
        x.Event = "xtrim";
        if (removed > 0) x.Events?.Raise(x[1], ItemType.Stream);
        x.Reply.WriteId(id);
    }

    private static string? CheckId(ReadOnlySpan<byte> text)
    {
        if (text.SequenceEqual("*"u8) || HasAutoSequence(text, out _)) return null;
        return !StreamId.TryParse(text, 0, out var id) ? StreamIdArguments.Invalid
            : id == StreamId.Zero ? "ERR The ID specified in XADD must be greater than 0-0"
            : null;
    }

    /// <summary>Returns true for an id of the form <c>time-*</c>.</summary>
    private static bool HasAutoSequence(ReadOnlySpan<byte> text, out ulong time)
    {
        var isAuto = text.EndsWith("-*"u8) && StreamId.TryParse(text[..^2], 0, out _) && !text[..^2].Contains((byte)'-');
        time = isAuto && StreamId.TryParse(text[..^2], 0, out var first) ? first.Time : 0;
        return isAuto;
    }

    /// <summary>Computes the id of the new entry. Returns false if it is not greater than the last id.</summary>
    private static bool TryChooseId(ReadOnlySpan<byte> text, StreamId last, ulong now, out StreamId id)
    {
        if (text.SequenceEqual("*"u8)) id = now > last.Time ? new StreamId(now, 0) : last.Next;
        else if (!HasAutoSequence(text, out var time)) StreamId.TryParse(text, 0, out id);
        else id = time == last.Time && last.Number < ulong.MaxValue ? last.Next : new StreamId(time, 0);
        return id > last;
    }
}

/// <summary>Replies with the number of entries removed.</summary>
internal sealed class XTrim() : Operation(
    311, "stream", "XTRIM key " + TrimOptions.Syntax + " [" + ReferenceOption.Syntax + "]",
    "Removes the oldest entries of a stream.", CommandFlags.WriteOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => TrimOptions.Read(arguments, isAdd: false).Error;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        if (!TrimOptions.Read(x.Arguments, isAdd: false).TryTrim(ref x, ref stream, out var removed)) return;
        x.Write(target, stream, Math.Min(1, removed), copiedBytes: 0);
        x.Reply.Integer(removed);
    }
}

/// <summary>Replies with the number of entries deleted.</summary>
internal sealed class XDel() : Operation(
    312, "stream", "XDEL key id [id ...]", "Deletes entries from a stream.", CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => StreamIdArguments.Check(arguments, 2, arguments.Count);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        if (!x.TryAdmitEdit(target, x.Count - 2)) return;
        var last = stream.Metadata.Deleted;
        using var edit = new TreeEdit(x.Count - 2);
        for (var i = 2; i < x.Count; i++)
        {
            var cursor = stream.Find(x.Id(i));
            if (!cursor.IsFound) continue;
            edit.Remove(cursor.Key);
            if (x.Id(i) > last) last = x.Id(i);
        }

        var remaining = new StreamValue(edit.ApplyTo(stream.Elements), stream.Metadata with { Deleted = last });
        var deleted = stream.Count - remaining.Count;
        x.Write(target, remaining, deleted);
        x.Reply.Integer(deleted);
    }
}

internal sealed class XLen() : Operation(
    313, "stream", "XLEN key", "Counts the entries of a stream.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<StreamValue>(x[1], out var stream)) x.Reply.Integer(stream.Count);
    }
}

/// <summary>Sets the metadata from which later ids and counts are derived. Tools that migrate streams use it.</summary>
internal sealed class XSetId() : Operation(
    314, "stream", "XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
    "Sets the last generated id of a stream.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => XSetIdOptions.Read(arguments, out _);

    internal override void Run(ref Execution x)
    {
        XSetIdOptions.Read(x.Arguments, out var options);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var error = !stream.Exists ? Errors.NoSuchKey
            : options.Last < stream.Metadata.Deleted ? "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"
            : options.Last < stream.LastId ? "ERR The ID specified in XSETID is smaller than the target stream top item"
            : options.Added < stream.Count ? "ERR The entries_added specified in XSETID is smaller than the target stream length"
            : null;
        if (error is not null)
        {
            x.Reply.Error(error);
            return;
        }

        var record = stream.Metadata with
        {
            Last = options.Last,
            Added = options.Added ?? stream.Metadata.Added,
            Deleted = options.Deleted == StreamId.Zero ? stream.Metadata.Deleted : options.Deleted,
        };
        x.Write(target, stream with { Metadata = record }, 1);
        x.Reply.Ok();
    }

    private readonly record struct XSetIdOptions(StreamId Last, long? Added, StreamId Deleted)
    {
        public static string? Read(RequestArguments arguments, out XSetIdOptions options)
        {
            options = default;
            if (!StreamId.TryParse(arguments[2], 0, out var last)) return StreamIdArguments.Invalid;
            options = options with { Last = last };
            for (var i = 3; i < arguments.Count; i += 2)
            {
                if (i + 1 == arguments.Count) return Errors.Syntax;
                if (arguments.Is(i, "ENTRIESADDED"u8))
                {
                    if (!RespNumber.TryParse(arguments[i + 1], out var added)) return Errors.NotAnInteger;
                    if (added < 0) return "ERR entries_added must be positive";
                    options = options with { Added = added };
                }
                else if (arguments.Is(i, "MAXDELETEDID"u8))
                {
                    if (!StreamId.TryParse(arguments[i + 1], 0, out var deleted)) return StreamIdArguments.Invalid;
                    if (last < deleted) return "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id";
                    options = options with { Deleted = deleted };
                }
                else
                {
                    return Errors.Syntax;
                }
            }

            return null;
        }
    }
}
