using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>It will get the entries behind an id, or with <c>$</c> those that are still to come.</summary>
internal sealed class XGroupCreate() : Operation(
    319, "stream", "XGROUP|CREATE key group id|$ [MKSTREAM] [ENTRIESREAD entries-read]", "Creates a group of consumers.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.OneOfSubcommand)
{
    public override string? Check(RequestArguments arguments) =>
        GroupOptions.Read(arguments, isCreate: true, out _)
        ?? (arguments.Is(4, "$"u8) ? null : Ids.Check(arguments, 4, 5));

    internal override void Run(ref Execution x)
    {
        GroupOptions.Read(x.Arguments, isCreate: true, out var options);
        if (!x.TryLookupForWrite<StreamValue>(x[2], out var target, out var stream)) return;
        if (!stream.IsThere && !options.MakesStream)
        {
            x.Reply.Error(GroupLookup.NeedsStream);
            return;
        }

        if (StreamGroup.TryFind(stream.Record.Groups, x[3], out _))
        {
            x.Reply.Error("BUSYGROUP Consumer Group name already exists");
            return;
        }

        var last = x.Arguments.Is(4, "$"u8) ? stream.Record.Last : x.Id(4);
        x.Write(target, stream.WithGroups(StreamGroup.Create(stream.Record.Groups, x[3], last, options.ReadOf(stream))), 2);
        x.Reply.Ok();
    }
}

internal sealed class XGroupSetId() : Operation(
    320, "stream", "XGROUP|SETID key group id|$ [ENTRIESREAD entries-read]", "Sets behind which entry a group goes on.",
    CommandFlags.WriteOnly, KeySpec.OneOfSubcommand)
{
    public override string? Check(RequestArguments arguments) =>
        GroupOptions.Read(arguments, isCreate: false, out _)
        ?? (arguments.Is(4, "$"u8) ? null : arguments[4].StartsWith("("u8) ? Ids.Invalid : IdRange.Read(arguments[4], "+"u8, out _));

    internal override void Run(ref Execution x)
    {
        GroupOptions.Read(x.Arguments, isCreate: false, out var options);
        if (!x.TryAimGroup(out var target, out var stream, out var group)) return;
        IdRange.Read(x[4], "+"u8, out var range);
        group = group with { Last = x.Arguments.Is(4, "$"u8) ? stream.Record.Last : range.First, Read = options.ReadOf(stream) };
        x.Write(target, stream.WithGroups(group.Saved), 1);
        x.Reply.Ok();
    }
}

/// <summary>Answers 1, or 0 if there is no such group.</summary>
internal sealed class XGroupDestroy() : Operation(
    321, "stream", "XGROUP|DESTROY key group", "Removes a group with all that is pending in it.", CommandFlags.WriteOnly,
    KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[2], out var target, out var stream)) return;
        if (!stream.IsThere)
        {
            x.Reply.Error(GroupLookup.NeedsStream);
            return;
        }

        var isThere = StreamGroup.TryFind(stream.Record.Groups, x[3], out var group);
        if (isThere) x.Write(target, stream.WithGroups(group.Destroyed()), 2);
        x.Reply.Integer(isThere ? 1 : 0);
    }
}

/// <summary>Answers 1, or 0 if there is a consumer of this name.</summary>
internal sealed class XGroupCreateConsumer() : Operation(
    322, "stream", "XGROUP|CREATECONSUMER key group consumer", "Adds a consumer to a group.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryAimGroup(out var target, out var stream, out var group)) return;
        var isNew = !group.TryFindConsumer(x[4], out _);
        if (isNew) x.Write(target, stream.WithGroups(group.AddConsumer(x[4], x.Now, out _).All), 2);
        x.Reply.Integer(isNew ? 1 : 0);
    }
}

/// <summary>Answers how much was pending for the consumer; nobody will get that any more.</summary>
internal sealed class XGroupDelConsumer() : Operation(
    323, "stream", "XGROUP|DELCONSUMER key group consumer", "Removes a consumer from a group.", CommandFlags.WriteOnly,
    KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryAimGroup(out var target, out var stream, out var group)) return;
        var isThere = group.TryFindConsumer(x[4], out var consumer);
        var pending = isThere ? group.CountOf(consumer.Number) : 0;
        if (isThere && !x.TryChargeElements(group.WorkOfRemoval(consumer.Number))) return;
        if (isThere) x.Write(target, stream.WithGroups(group.RemoveConsumer(consumer.Number).All), 2);
        x.Reply.Integer(pending);
    }
}

internal readonly record struct GroupOptions(bool MakesStream, long EntriesRead)
{
    /// <summary>How much the group has read of a stream, which cannot be more than there ever was; -1 when nobody says.</summary>
    public long ReadOf(StreamValue stream) => Math.Min(EntriesRead, stream.Record.Added);

    public static string? Read(RequestArguments arguments, bool isCreate, out GroupOptions options)
    {
        options = new GroupOptions(false, -1);
        for (var i = 5; i < arguments.Count; i++)
        {
            if (isCreate && arguments.Is(i, "MKSTREAM"u8))
            {
                options = options with { MakesStream = true };
            }
            else if (arguments.Is(i, "ENTRIESREAD"u8) && i + 1 < arguments.Count)
            {
                if (!RespNumber.TryParse(arguments[++i], out var read)) return Errors.NotAnInteger;
                if (read < -1) return "ERR value for ENTRIESREAD must be positive or -1";
                options = options with { EntriesRead = read };
            }
            else
            {
                return Errors.SubcommandSyntax(arguments, "XGROUP");
            }
        }

        return null;
    }
}

/// <summary>How commands find groups and consumers.</summary>
internal static class GroupLookup
{
    public const string NeedsStream =
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an "
        + "empty stream automatically.";

    /// <summary>The group of an XGROUP subcommand; on false the error is answered.</summary>
    public static bool TryAimGroup(this scoped ref Execution x, out Target target, out StreamValue stream, out StreamGroup group)
    {
        group = default;
        if (!x.TryLookupForWrite(x[2], out target, out stream)) return false;
        if (stream.IsThere && StreamGroup.TryFind(stream.Record.Groups, x[3], out group)) return true;
        x.Reply.Error(stream.IsThere ? NoSuchGroup(x[3], x[2]) : NeedsStream);
        return false;
    }

    /// <summary>The same for other commands that write.</summary>
    /// <param name="key">Place of the key.</param>
    /// <param name="name">Place of the group's name.</param>
    /// <param name="where">What the error says at its end.</param>
    public static bool TryAimGroup(
        this scoped ref Execution x, int key, int name, out Target target, out StreamValue stream, out StreamGroup group, string where = "")
    {
        group = default;
        return x.TryLookupForWrite(x[key], out target, out stream) && x.TryFindGroup(stream, key, name, out group, where);
    }

    /// <summary>A group of a stream that was found already.</summary>
    public static bool TryFindGroup(
        this ref Execution x, in StreamValue stream, int key, int name, out StreamGroup group, string where = "")
    {
        if (StreamGroup.TryFind(stream.Record.Groups, x[name], out group)) return true;
        x.Reply.Error($"NOGROUP No such key '{Text(x[key])}' or consumer group '{Text(x[name])}'{where}");
        return false;
    }

    /// <summary>The consumer whose name stands somewhere, made if he is new: seen now.</summary>
    public static StreamConsumer Consumer(this ref Execution x, ref StreamGroup group, int name, out bool isNew)
    {
        isNew = !group.TryFindConsumer(x[name], out var consumer);
        if (isNew) group = group.AddConsumer(x[name], x.Now, out consumer);
        return consumer with { Seen = x.Now };
    }

    /// <summary>Gives a key the stream with a group that has changed.</summary>
    /// <param name="elements">How many elements were written or removed.</param>
    /// <param name="hasNewConsumer">That is all that Redis tells of such a change.</param>
    public static void WriteGroup(
        this ref Execution x, scoped in Target target, StreamValue stream, in StreamGroup group, long elements, bool hasNewConsumer)
    {
        x.Write(target, stream.WithGroups(group.Saved), elements);
        if (!hasNewConsumer) return;
        x.Event = "xgroup-createconsumer";
        x.AlsoNotify(target.Key, ItemType.Stream);
        x.Event = null;
    }

    public static string NoSuchGroup(ReadOnlySpan<byte> group, ReadOnlySpan<byte> key) =>
        $"NOGROUP No such consumer group '{Text(group)}' for key name '{Text(key)}'";

    /// <summary>Names in errors: Redis cuts none, but then they are no longer than what the client sent.</summary>
    private static string Text(ReadOnlySpan<byte> name) => Encoding.UTF8.GetString(name);
}
