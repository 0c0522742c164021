using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>The FT.CURSOR subcommands. The id alone names a cursor, which outlives its index.</summary>
internal static class CursorCommands
{
    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.NoMulti;

    public static readonly LocalCommand[] Commands =
    [
        new(SearchCommand.GroupName, "FT.CURSOR|READ index cursor [COUNT size]", "Returns the next rows of an aggregation.", Flags, Read,
            isSlow: static (_, _) => true) { Categories = Categories.Search | Categories.Read },
        new(SearchCommand.GroupName, "FT.CURSOR|DEL index cursor", "Deletes the cursor of an aggregation.", Flags, Delete)
        {
            Categories = Categories.Search | Categories.Read,
        },
        new(SearchCommand.GroupName, "FT.CURSOR|GC index cursor", "Deletes all expired cursors, and returns their number.", Flags, Collect)
        {
            Categories = Categories.Search | Categories.Read,
        },
    ];

    private static void Read(CommandContext context, RequestArguments arguments)
    {
        var reader = new ArgumentReader(arguments, first: 4);
        long? count = reader.TryTake("COUNT"u8) && reader.TakeInteger(0, long.MaxValue) is > 0 and var rows ? rows : null;
        if (reader.Left > 0)
            reader.RejectNext();
        var cursors = context.Gateway.Search.Cursors;
        var user = UserOf(context, arguments);
        var id = IdIn(arguments);
        if (reader.Error is null && cursors.Read(id, user, count, context.Settings.Now) is { } page)
            page.Write(context.Replies);
        else
            context.Replies.Error(reader.Error ?? $"Cursor not found, id: {BoundedText.Quote(arguments[3])}");

        // The client gets an error instead of this row, and must not continue without it.
        if (!context.TryHoldLocalReply())
            cursors.Delete(id, user, context.Settings.Now);
    }

    private static void Delete(CommandContext context, RequestArguments arguments)
    {
        var isDeleted = context.Gateway.Search.Cursors.Delete(IdIn(arguments), UserOf(context, arguments), context.Settings.Now);
        context.ReplyOkOrError(isDeleted ? null : "Cursor does not exist");
    }

    private static void Collect(CommandContext context, RequestArguments arguments) =>
        context.Replies.Integer(context.Gateway.Search.Cursors.Expire(context.Settings.Now));

    private static CursorUser UserOf(CommandContext context, RequestArguments arguments) =>
        new(context.Client.User!, CommandTable.Find(arguments)!, arguments);

    private static long IdIn(RequestArguments arguments) => RespNumber.TryParse(arguments[3], out var id) ? id : 0;
}
