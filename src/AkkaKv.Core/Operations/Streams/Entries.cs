using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>Answers the id of the entry, or nil if there is no stream and none shall be made.</summary>
internal sealed class XAdd() : Operation(
    310, "stream",
    "XADD key [NOMKSTREAM] [" + ReferenceOption.Syntax + "] [" + Trimming.Syntax + "] *|id field value [field value ...]",
    "Adds an entry to a stream.", CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    public override string? Check(RequestArguments arguments)
    {
        var options = Trimming.Read(arguments, isAdd: true);
        if (options.Error is not null) return options.Error;
        if (options.End < arguments.Count && CheckId(arguments[options.End]) is { } error) return error;
        var fields = arguments.Count - options.End - 1;
        return fields < 2 || fields % 2 != 0 ? Errors.WrongNumberOfArguments(Name) : null;
    }

    internal override void Run(ref Execution x)
    {
        var options = Trimming.Read(x.Arguments, isAdd: true);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream, out var writer)) return;
        if (options.NeedsStream && !stream.IsThere)
        {
            x.Reply.Null();
            return;
        }

        if (stream.Record.Last == StreamId.Max)
        {
            x.Reply.Error("ERR The stream has exhausted the last possible ID, unable to add more items");
            return;
        }

        if (!TryChooseId(x[options.End], stream.Record.Last, (ulong)x.Now, out var id))
        {
            x.Reply.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item");
            return;
        }

        stream = stream.Add(id, Fields.Encode(x.Arguments, options.End + 1), options.MayRefuse ? null : writer);
        if (!options.TryTrim(ref x, ref stream, out var removed)) return;
        x.Write(target, stream, 1);
        x.Event = "xtrim";
        if (removed > 0) x.AlsoNotify(x[1], ItemType.Stream);
        x.Reply.Id(id);
    }

    private static string? CheckId(ReadOnlySpan<byte> text)
    {
        if (text.SequenceEqual("*"u8) || HasFreeNumber(text, out _)) return null;
        return !StreamId.TryParse(text, 0, out var id) ? Ids.Invalid
            : id == StreamId.Zero ? "ERR The ID specified in XADD must be greater than 0-0"
            : null;
    }

    /// <summary>True for <c>time-*</c>.</summary>
    private static bool HasFreeNumber(ReadOnlySpan<byte> text, out ulong time)
    {
        var isFree = text.EndsWith("-*"u8) && StreamId.TryParse(text[..^2], 0, out _) && !text[..^2].Contains((byte)'-');
        time = isFree && StreamId.TryParse(text[..^2], 0, out var first) ? first.Time : 0;
        return isFree;
    }

    /// <summary>The id for the next entry; false if it would not be the greatest.</summary>
    private static bool TryChooseId(ReadOnlySpan<byte> text, StreamId last, ulong now, out StreamId id)
    {
        if (text.SequenceEqual("*"u8)) id = now > last.Time ? new StreamId(now, 0) : last.Next;
        else if (!HasFreeNumber(text, out var time)) StreamId.TryParse(text, 0, out id);
        else id = time == last.Time && last.Number < ulong.MaxValue ? last.Next : new StreamId(time, 0);
        return id > last;
    }
}

/// <summary>Answers how many entries went.</summary>
internal sealed class XTrim() : Operation(
    311, "stream", "XTRIM key " + Trimming.Syntax + " [" + ReferenceOption.Syntax + "]",
    "Removes the oldest entries of a stream.", CommandFlags.WriteOnly, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) => Trimming.Read(arguments, isAdd: false).Error;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        if (!Trimming.Read(x.Arguments, isAdd: false).TryTrim(ref x, ref stream, out var removed)) return;
        x.Write(target, stream, Math.Min(1, removed));
        x.Reply.Integer(removed);
    }
}

/// <summary>Answers how many of the entries were there.</summary>
internal sealed class XDel() : Operation(
    312, "stream", "XDEL key id [id ...]", "Removes entries of a stream.", CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) => Ids.Check(arguments, 2, arguments.Count);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var last = stream.Record.Deleted;
        using var edit = new TreeEdit(x.Count - 2);
        for (var i = 2; i < x.Count; i++)
        {
            var place = stream.Find(x.Id(i));
            if (!place.IsFound) continue;
            edit.Remove(place.Key);
            if (x.Id(i) > last) last = x.Id(i);
        }

        var rest = new StreamValue(edit.ApplyTo(stream.Elements), stream.Record with { Deleted = last });
        var deleted = stream.Count - rest.Count;
        x.Write(target, rest, deleted);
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

/// <summary>For who moves streams: what the next ids and the counts follow from.</summary>
internal sealed class XSetId() : Operation(
    314, "stream", "XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
    "Sets the id behind which the next entry comes.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) => Options.Read(arguments, out _);

    internal override void Run(ref Execution x)
    {
        Options.Read(x.Arguments, out var options);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var error = !stream.IsThere ? Errors.NoSuchKey
            : options.Last < stream.Record.Deleted ? "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"
            : options.Last < stream.LastId ? "ERR The ID specified in XSETID is smaller than the target stream top item"
            : options.Added < stream.Count ? "ERR The entries_added specified in XSETID is smaller than the target stream length"
            : null;
        if (error is not null)
        {
            x.Reply.Error(error);
            return;
        }

        var record = stream.Record with
        {
            Last = options.Last,
            Added = options.Added ?? stream.Record.Added,
            Deleted = options.Deleted == StreamId.Zero ? stream.Record.Deleted : options.Deleted,
        };
        x.Write(target, stream with { Record = record }, 1);
        x.Reply.Ok();
    }

    private readonly record struct Options(StreamId Last, long? Added, StreamId Deleted)
    {
        public static string? Read(RequestArguments arguments, out Options options)
        {
            options = default;
            if (!StreamId.TryParse(arguments[2], 0, out var last)) return Ids.Invalid;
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
                    if (!StreamId.TryParse(arguments[i + 1], 0, out var deleted)) return Ids.Invalid;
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
