using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Backups;

/// <summary>
/// STAGE CROSSSLOT, with which an import applies the changes of its source in cluster mode. The keys must still belong to this shard, which
/// is checked when a command is applied (rule S1).
/// </summary>
internal static class CrossSlotCommand
{
    public static readonly LocalCommand[] Commands =
    [
        new("server", "STAGE|CROSSSLOT", "Lets this connection combine keys of all slots of this shard, as an import must.",
            CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti, static (context, _) =>
            {
                context.Client.MayCrossSlots = true;
                context.Replies.Ok();
            }),
    ];
}
