using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Backups;

/// <summary>The BACKUP subcommands, with which a client downloads a point-in-time copy in chunks, and STAGE CROSSSLOT.</summary>
internal static class BackupCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "BACKUP|BEGIN", "Starts a point-in-time backup and returns its number. Cancels any earlier backup.", Flags, Begin),
        new("server", "BACKUP|NEXT number", "Returns the next chunk of a backup: empty if none is ready yet, nil after the last.",
            Flags, Next, isSlow: static (_, _) => true),
        new("server", "STAGE|CROSSSLOT", "Lets this connection combine keys of all slots of this shard, as an import must.", Flags,
            AllowCrossSlot),
    ];

    private static void Begin(CommandContext context, RequestArguments arguments) =>
        context.Replies.Integer(context.Gateway.Backups.Begin().Number);

    private static void Next(CommandContext context, RequestArguments arguments)
    {
        var isNumber = RespNumber.TryParse(arguments[2], out var number);
        if (isNumber && context.Gateway.Backups.Current is { } backup && backup.Number == number)
            backup.WriteNext(context);
        else
            context.Replies.Error(BackupDownload.ExpiredError);
    }

    /// <summary>The keys must still belong to this shard, which is checked when a command is applied (rule S1).</summary>
    private static void AllowCrossSlot(CommandContext context, RequestArguments arguments)
    {
        context.Client.MayCrossSlots = true;
        context.Replies.Ok();
    }
}
