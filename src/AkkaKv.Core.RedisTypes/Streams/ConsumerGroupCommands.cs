using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The group will read the entries after the given id. With <c>$</c>, it reads only entries added later.</summary>
internal sealed class XGroupCreate() : Operation(
    319, "stream", "XGROUP|CREATE key group id|$ [MKSTREAM] [ENTRIESREAD entries-read]", "Creates a consumer group.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.OneOfSubcommand)
{
    protected override string? Check(RequestArguments arguments) =>
        GroupOptions.Read(arguments, isCreate: true, out _)
        ?? (arguments.Is(4, "$"u8) ? null : StreamIdArguments.Check(arguments, 4, 5));

    internal override void Run(ref Execution x)
    {
        GroupOptions.Read(x.Arguments, isCreate: true, out var options);
        if (!x.TryLookupForWrite<StreamValue>(x[2], out var target, out var stream)) return;
        if (!stream.Exists && !options.CreatesStream)
        {
            x.Reply.Error(GroupLookup.NeedsStream);
            return;
        }

        if (StreamGroup.TryFind(stream.Metadata.Groups, x[3], out _))
        {
            x.Reply.Error("BUSYGROUP Consumer Group name already exists");
            return;
        }

        var last = x.Arguments.Is(4, "$"u8) ? stream.Metadata.Last : x.Id(4);
        x.Write(target, stream.WithGroups(StreamGroup.Create(stream.Metadata.Groups, x[3], last, options.ReadOf(stream))), 2);
        x.Reply.Ok();
    }
}

internal sealed class XGroupSetId() : Operation(
    320, "stream", "XGROUP|SETID key group id|$ [ENTRIESREAD entries-read]", "Sets the last delivered id of a group.",
    CommandFlags.WriteOnly, KeySpec.OneOfSubcommand)
{
    protected override string? Check(RequestArguments arguments) =>
        GroupOptions.Read(arguments, isCreate: false, out _)
        ?? (arguments.Is(4, "$"u8)
            ? null
            : arguments[4].StartsWith("("u8) ? StreamIdArguments.Invalid : IdRange.Read(arguments[4], "+"u8, out _));

    internal override void Run(ref Execution x)
    {
        GroupOptions.Read(x.Arguments, isCreate: false, out var options);
        if (!x.TryLookupGroupForWrite(out var target, out var stream, out var group)) return;
        IdRange.Read(x[4], "+"u8, out var range);
        group = group with { Last = x.Arguments.Is(4, "$"u8) ? stream.Metadata.Last : range.First, Read = options.ReadOf(stream) };
        x.Write(target, stream.WithGroups(group.Saved), 1);
        x.Reply.Ok();
    }
}

/// <summary>Replies with 1, or 0 if the group does not exist.</summary>
internal sealed class XGroupDestroy() : Operation(
    321, "stream", "XGROUP|DESTROY key group", "Deletes a group and its pending entries list.", CommandFlags.WriteOnly,
    KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[2], out var target, out var stream)) return;
        if (!stream.Exists)
        {
            x.Reply.Error(GroupLookup.NeedsStream);
            return;
        }

        var exists = StreamGroup.TryFind(stream.Metadata.Groups, x[3], out var group);
        if (exists) x.Write(target, stream.WithGroups(group.Destroyed()), 2);
        x.Reply.Integer(exists ? 1 : 0);
    }
}

/// <summary>Replies with 1, or 0 if the consumer already exists.</summary>
internal sealed class XGroupCreateConsumer() : Operation(
    322, "stream", "XGROUP|CREATECONSUMER key group consumer", "Adds a consumer to a group.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupGroupForWrite(out var target, out var stream, out var group)) return;
        var isNew = !group.TryFindConsumer(x[4], out _);
        if (isNew) x.Write(target, stream.WithGroups(group.AddConsumer(x[4], x.Now, out _).All), 2);
        x.Reply.Integer(isNew ? 1 : 0);
    }
}

/// <summary>Replies with the number of entries that were pending for the consumer. They can no longer be claimed.</summary>
internal sealed class XGroupDelConsumer() : Operation(
    323, "stream", "XGROUP|DELCONSUMER key group consumer", "Removes a consumer from a group.", CommandFlags.WriteOnly,
    KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupGroupForWrite(out var target, out var stream, out var group)) return;
        var exists = group.TryFindConsumer(x[4], out var consumer);
        var pending = exists ? group.CountOf(consumer.Number) : 0;
        if (exists && !x.Budget.TryChargeElements(group.WorkOfRemoval(consumer.Number))) return;
        var isRebuilt = exists && x.Features.ChargesAllWork && group.IsRebuiltByRemovalOf(consumer.Number);
        var copiedBytes = isRebuilt ? Tree.HeapBytesOf(group.All.Bytes) : stream.GroupPagesOf(pending);
        if (!x.Budget.TryFit(copiedBytes + PendingEdit.BytesOf(pending))) return;
        if (exists) x.Write(target, stream.WithGroups(group.RemoveConsumer(consumer.Number).All), 2, copiedBytes);
        x.Reply.Integer(pending);
    }
}

internal readonly record struct GroupOptions(bool CreatesStream, long EntriesRead)
{
    /// <summary>Returns the group's entries-read counter, capped at the number of entries ever added, or -1 if it is unknown.</summary>
    public long ReadOf(StreamValue stream) => Math.Min(EntriesRead, stream.Metadata.Added);

    public static string? Read(RequestArguments arguments, bool isCreate, out GroupOptions options)
    {
        options = new GroupOptions(false, -1);
        for (var i = 5; i < arguments.Count; i++)
        {
            if (isCreate && arguments.Is(i, "MKSTREAM"u8))
            {
                options = options with { CreatesStream = true };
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

/// <summary>Looks up consumer groups and consumers for commands.</summary>
internal static class GroupLookup
{
    public const string NeedsStream =
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an "
        + "empty stream automatically.";

    /// <summary>Looks up the group of an XGROUP subcommand for writing. Returns false after writing an error reply.</summary>
    public static bool TryLookupGroupForWrite(
        this scoped ref Execution x, out WriteTarget target, out StreamValue stream, out StreamGroup group)
    {
        group = default;
        if (!x.TryLookupForWrite(x[2], out target, out stream)) return false;
        if (stream.Exists && StreamGroup.TryFind(stream.Metadata.Groups, x[3], out group)) return true;
        if (stream.Exists) x.ReplyNoSuchGroup();
        else x.Reply.Error(NeedsStream);
        return false;
    }

    /// <summary>Looks up a group for writing. Returns false after writing an error reply.</summary>
    /// <param name="key">The argument index of the key.</param>
    /// <param name="name">The argument index of the group name.</param>
    /// <param name="errorSuffix">Text to append to the error.</param>
    public static bool TryLookupGroupForWrite(
        this scoped ref Execution x, int key, int name, out WriteTarget target, out StreamValue stream, out StreamGroup group,
        string errorSuffix = "")
    {
        group = default;
        return x.TryLookupForWrite(x[key], out target, out stream) && x.TryFindGroup(stream, key, name, out group, errorSuffix);
    }

    /// <summary>Looks up a group in the given stream. Returns false after writing an error reply.</summary>
    public static bool TryFindGroup(
        this ref Execution x, in StreamValue stream, int key, int name, out StreamGroup group, string errorSuffix = "")
    {
        if (StreamGroup.TryFind(stream.Metadata.Groups, x[name], out group)) return true;
        BoundedText.WriteError(x.Reply, $"NOGROUP No such key '{KeyAt(x, key)}' or consumer group '", Shown(x, name), "'" + errorSuffix);
        return false;
    }

    /// <summary>Returns the consumer named by an argument, creating it if necessary, with its seen time set to now.</summary>
    public static StreamConsumer GetOrAddConsumer(this ref Execution x, ref StreamGroup group, int name, out bool isNew)
    {
        isNew = !group.TryFindConsumer(x[name], out var consumer);
        if (isNew) group = group.AddConsumer(x[name], x.Now, out consumer);
        return consumer with { Seen = x.Now };
    }

    /// <summary>Stores the stream with a modified group.</summary>
    /// <param name="elements">The number of elements written or removed.</param>
    /// <param name="hasNewConsumer">Whether a consumer was created, the only such change for which Redis sends a notification.</param>
    public static void WriteGroup(
        this ref Execution x, scoped in WriteTarget target, StreamValue stream, in StreamGroup group, long elements, bool hasNewConsumer,
        long copiedBytes)
    {
        x.Write(target, stream.WithGroups(group.Saved), elements, copiedBytes);
        if (!hasNewConsumer) return;
        x.Event = "xgroup-createconsumer";
        x.Events?.Raise(target.Key, ItemType.Stream);
        x.Event = null;
    }

    /// <summary>Replies to a subcommand whose key has no such group.</summary>
    public static void ReplyNoSuchGroup(this in Execution x) =>
        BoundedText.WriteError(x.Reply, "NOGROUP No such consumer group '", Shown(x, 3), $"' for key name '{KeyAt(x, 2)}'");

    private static string KeyAt(in Execution x, int index) => BoundedText.Utf8(Shown(x, index), Limits.KeyBytesMax);

    /// <summary>Returns the part of an argument that an error quotes.</summary>
    private static ReadOnlySpan<byte> Shown(in Execution x, int index) =>
        x.Features.BoundsStreamErrors ? BoundedText.Prefix(x[index], BoundedText.NameBytesMax) : x[index];
}
