using System.Globalization;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Formats a client for CLIENT LIST. Callable from any thread, so the fields may be from different instants.</summary>
internal static class ClientDescription
{
    /// <summary>Returns the <c>flags</c> field.</summary>
    public static string FlagsOf(ClientState client)
    {
        var tracker = client.Tracker;
        Span<char> flags =
        [
            client.IsMonitor ? 'O' : client.IsSubscriberOrMonitor ? 'P' : ' ',
            client.IsInTransaction ? 'x' : ' ', client.Blocking.IsBlocked || client.Connection.Status.Wait != WaitReason.None ? 'b' : ' ',
            tracker is null ? ' ' : 't',
            tracker is { IsRedirectBroken: true } ? 'R' : ' ', tracker is { IsBroadcast: true } ? 'B' : ' ',
            client.IsClosing ? 'c' : ' ', client.NoEvict ? 'e' : ' ', client.NoTouch ? 'T' : ' ',
        ];
        var text = flags.ToString().Replace(" ", "", StringComparison.Ordinal);
        return text.Length == 0 ? "N" : text;
    }

    /// <summary>Returns the client's line.</summary>
    public static string Of(ClientState client)
    {
        var status = client.Connection.Status;
        var transaction = client.Transaction;
        var subscriptions = client.Subscriptions;
        var free = Math.Max(0, status.InputCapacity - status.InputBytes);
        var totalBytes = client.HeldBytes - client.Memory.Socket.ExcessBytes + client.Memory.Socket.Bytes;
        var events = ((status.Interest & NativeSocket.In) != 0 ? "r" : "") + ((status.Interest & NativeSocket.Out) != 0 ? "w" : "");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"id={client.Id} addr={client.Address} laddr={client.LocalAddress} fd={status.Descriptor} name={client.Name} "
            + $"age={client.AgeSeconds} idle={client.IdleSeconds} flags={FlagsOf(client)} db={client.Database} "
            + $"sub={subscriptions?.Count(ChannelKind.Channel) ?? 0} psub={subscriptions?.Count(ChannelKind.Pattern) ?? 0} "
            + $"ssub={subscriptions?.Count(ChannelKind.Shard) ?? 0} multi={(transaction is { IsOpen: true } ? transaction.Count : -1)} "
            + $"watch={transaction?.Watched.Count ?? 0} qbuf={status.InputBytes} qbuf-free={free} argv-mem={status.ParserBytes} "
            + $"multi-mem={transaction?.Bytes ?? 0} rbs=0 rbp=0 obl={status.UnsentBytes} oll={client.Messages?.Count ?? 0} "
            + $"omem={client.PendingOutputBytes} tot-mem={totalBytes} events={events} "
            + $"cmd={client.LastCommand?.Name ?? "NULL"} user={client.User?.Name ?? User.DefaultName} "
            + $"redir={client.Tracker?.Redirect ?? -1} resp={(client.IsResp3 ? 3 : 2)} lib-name={client.LibraryName} "
            + $"lib-ver={client.LibraryVersion} tot-net-in={status.BytesReceived} tot-net-out={status.BytesSent} "
            + $"tot-cmds={client.CommandsServed}\n");
    }
}
