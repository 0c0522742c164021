using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Backups;

/// <summary>The BACKUP subcommands, with which a client downloads a point-in-time copy or the log in chunks, and STAGE CROSSSLOT.</summary>
internal static class BackupCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;
    private const int EpochBytesMax = 64;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "BACKUP|BEGIN", "Starts a point-in-time backup and returns its number. Cancels any earlier backup.", Flags, Begin),
        new("server", "BACKUP|NEXT number", "Returns the next chunk of a backup: empty if none is ready yet, nil after the last.",
            Flags, Next, isSlow: static (_, _) => true),
        new("server", "BACKUP|POSITION", "Returns the cluster id, and the index and epoch of an entry that no acknowledged write follows.",
            Flags, static (context, _) => PositionRead.Reply(context), isDone: static (context, _, _) => PositionRead.Poll(context))
        {
            GetTimeout = static _ => PositionRead.TimeoutMilliseconds,
        },
        new("server", "BACKUP|LOG after index epoch", "Returns the next entries up to such a position: empty if they are not on disk yet.",
            Flags, ReadLog, isSlow: static (_, _) => true),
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

    private static void ReadLog(CommandContext context, RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[2], out var after) || !RespNumber.TryParse(arguments[3], out var last)
            || after < 0 || after >= last || arguments[4].Length > EpochBytesMax)
        {
            context.Replies.Error("ERR BACKUP LOG needs an index of 0 or more, and the higher index and the epoch of BACKUP POSITION");
            return;
        }

        var epoch = BoundedText.Ascii(arguments[4], EpochBytesMax);
        if (CommittedLog.Read(context.View.Log, new(after), new(last), epoch) is not { } entries)
        {
            context.Replies.Error("GONE this server's log no longer has the next entry; log-retention decides how much it keeps");
            return;
        }

        var chunk = new ArrayBufferWriter<byte>(1 + entries.Sum(static entry => entry.EncodedLength));
        entries.ForEach(entry => EntryCodec.Write(entry, chunk));
        context.Replies.Bulk(chunk.WrittenSpan);
    }

    /// <summary>The keys must still belong to this shard, which is checked when a command is applied (rule S1).</summary>
    private static void AllowCrossSlot(CommandContext context, RequestArguments arguments)
    {
        context.Client.MayCrossSlots = true;
        context.Replies.Ok();
    }
}
