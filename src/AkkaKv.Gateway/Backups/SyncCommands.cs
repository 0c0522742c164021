using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Backups;

/// <summary>What a client has asked for with REPLCONF.</summary>
[Flags]
internal enum SyncOptions : byte
{
    None = 0,

    /// <summary>The client needs no length before the file.</summary>
    EndsWithMark = 1,
    OnlyFile = 2,
    OnlyFunctions = 4,
}

/// <summary>The part of Redis's replication protocol that <c>redis-cli --rdb</c> uses.</summary>
internal static class SyncCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;
    private const SyncOptions Required = SyncOptions.EndsWithMark | SyncOptions.OnlyFile;

    private const string NoReplicasError =
        "ERR AkkaKv has no Redis replicas; `akkakv export redis://HOST --follow` keeps a Redis up to date. For an RDB file, use "
        + "redis-cli --rdb of version 6.2 or later";

    public static readonly LocalCommand[] Commands =
    [
        new("server", "SYNC", "Sends an RDB file, as redis-cli --rdb asks for it, and closes the connection.", Flags, Continue,
            isDone: static (context, _, _) => HasReply(context))
        {
            GetTimeout = static _ => 0,
        },
        new("server", "REPLCONF [option value ...]", "Sets the options of SYNC.", Flags, Configure),
        new("server", "PSYNC id offset", "Fails, and names the way to keep a Redis up to date.", Flags,
            static (context, _) => context.Replies.Error(NoReplicasError)),
    ];

    private static void Configure(CommandContext context, RequestArguments arguments)
    {
        if (arguments.Count % 2 == 0)
        {
            context.Replies.Error(Errors.Syntax);
            return;
        }

        // Other options describe a replica, whose next command is refused.
        var options = context.Client.SyncOptions;
        for (var i = 1; i < arguments.Count; i += 2)
        {
            if (arguments.Is(i, "CAPA"u8) && arguments.Is(i + 1, "EOF"u8))
                options |= SyncOptions.EndsWithMark;
            else if (arguments.Is(i, "RDB-ONLY"u8))
                options = arguments.Is(i + 1, "1"u8) ? options | SyncOptions.OnlyFile : options & ~SyncOptions.OnlyFile;
            else if (arguments.Is(i, "RDB-FILTER-ONLY"u8))
                options |= SyncOptions.OnlyFunctions;
        }

        context.Client.SyncOptions = options;
        context.Replies.Ok();
    }

    /// <summary>Begins the client's transfer if it may have one.</summary>
    private static bool HasReply(CommandContext context)
    {
        var client = context.Client;
        if (client.SyncOptions.HasFlag(Required))
            client.RdbTransfer ??= context.Gateway.Backups.TryBeginRdb(client);
        return client.RdbTransfer is null or { HasEnded: true } or { HasChunk: true };
    }

    /// <summary>Writes the next chunk. The command starts over as long as the client has a transfer.</summary>
    private static void Continue(CommandContext context, RequestArguments arguments)
    {
        var client = context.Client;
        if (client.RdbTransfer is not { } transfer)
        {
            context.Replies.Error(client.SyncOptions.HasFlag(Required) ? "ERR another client is receiving an RDB file" : NoReplicasError);
        }
        else if (transfer.Take() is { } chunk)
        {
            context.Replies.Raw(chunk);
        }
        else
        {
            // The file is complete, or the server is shutting down.
            transfer.Cancel();
            client.RdbTransfer = null;
            if (transfer is { HasEnded: true, Refusal: { } refusal })
                context.Replies.Error(refusal);
            else
                client.Close();
        }
    }
}
