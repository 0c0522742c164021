using System.Globalization;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The session's fields in CLIENT LIST and INFO. The session keeps running, so the values are not a consistent snapshot.</summary>
internal sealed partial class ClientSession
{
    /// <summary>True if the client subscribes to channels or runs MONITOR.</summary>
    public bool IsSubscriberOrMonitor => Client.Subscriptions is { Total: > 0 } || IsMonitor;

    /// <summary>The bytes of input that were received but not yet processed.</summary>
    public long PendingInputBytes => _input.UnreadBytes + _backlog.Bytes;

    /// <summary>The bytes of replies and messages that wait to be sent.</summary>
    public long PendingOutputBytes => _unsentBytes + (Client.Messages?.Bytes ?? 0);

    private bool IsMonitor => Gateway.Monitors.IsActive && Gateway.Monitors.Has(this);

    /// <summary>The <c>flags</c> field of CLIENT LIST.</summary>
    public string Flags
    {
        get
        {
            var (tracker, transaction) = (Client.Tracker, Client.Transaction);
            Span<char> flags =
            [
                IsMonitor ? 'O' : IsSubscriberOrMonitor ? 'P' : ' ',
                transaction is { IsOpen: true } ? 'x' : ' ', IsBlocked || _phase == SessionPhase.Blocked ? 'b' : ' ',
                tracker is null ? ' ' : 't',
                tracker is { IsRedirectBroken: true } ? 'R' : ' ', tracker is { IsBroadcast: true } ? 'B' : ' ',
                _isClosing ? 'c' : ' ', Client.NoEvict ? 'e' : ' ', Client.NoTouch ? 'T' : ' ',
            ];
            var text = flags.ToString().Replace(" ", "", StringComparison.Ordinal);
            return text.Length == 0 ? "N" : text;
        }
    }

    /// <summary>Appends the line that CLIENT LIST shows. Callable from any thread.</summary>
    public void Describe(StringBuilder text)
    {
        var (client, transaction, subscriptions, messages) = (Client, Client.Transaction, Client.Subscriptions, Client.Messages);
        var (unsent, unread) = (_unsentBytes, PendingInputBytes);
        var free = Math.Max(0, _input.Bytes - unread);
        var watched = _connection?.Interest ?? 0;
        var interest = ((watched & NativeSocket.In) != 0 ? "r" : "") + ((watched & NativeSocket.Out) != 0 ? "w" : "");
        text.Append(
            CultureInfo.InvariantCulture,
            $"id={client.Id} addr={client.Address} laddr={client.LocalAddress} fd={_connection?.Descriptor ?? -1} name={client.Name} ");
        text.Append(CultureInfo.InvariantCulture, $"age={client.AgeSeconds} idle={client.IdleSeconds} flags={Flags} db={client.Database} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"sub={subscriptions?.Count(ChannelKind.Channel) ?? 0} psub={subscriptions?.Count(ChannelKind.Pattern) ?? 0} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"ssub={subscriptions?.Count(ChannelKind.Shard) ?? 0} multi={(transaction is { IsOpen: true } ? transaction.Count : -1)} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"watch={transaction?.Watched.Count ?? 0} qbuf={unread} qbuf-free={free} argv-mem={_parser.ExcessBytes} "
            + $"multi-mem={transaction?.Bytes ?? 0} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"rbs=0 rbp=0 obl={unsent} oll={messages?.Count ?? 0} omem={PendingOutputBytes} tot-mem={HeldBytes + free} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"events={interest} cmd={(_current ?? _last)?.Name ?? "NULL"} user={client.User?.Name ?? User.DefaultName} ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"redir={client.Tracker?.Redirect ?? -1} resp={(client.IsResp3 ? 3 : 2)} lib-name={client.LibraryName} "
            + $"lib-ver={client.LibraryVersion} ");
        text.Append(CultureInfo.InvariantCulture, $"tot-net-in={BytesReceived} tot-net-out={BytesSent} tot-cmds={CommandsServed}\n");
    }

    /// <summary>Replies with the error, or with OK if it is null.</summary>
    public void ReplyOkOrError(string? error)
    {
        if (error is null)
            Replies.Ok();
        else
            Replies.Error(error);
    }

    private static bool IsClientSubcommand(CommandSpec command) => command.Name.StartsWith("client|", StringComparison.Ordinal);
}
