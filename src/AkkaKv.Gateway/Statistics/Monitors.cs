using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>
/// The clients that run MONITOR. Their lines are queued like pub/sub messages, so a client that does not read them is disconnected.
/// Callable from any thread.
/// </summary>
internal sealed class Monitors(IReplicaView view, Channels channels)
{
    /// <summary>The maximum number of monitors. Every command is sent to each of them.</summary>
    public const int ClientsMax = 32;

    private const int ArgumentBytesMax = 1024;
    private const int ArgumentsMax = 64;

    private readonly Lock _lock = new();
    private volatile ClientState[] _clients = [];

    public bool IsActive => _clients.Length > 0;

    public bool Has(ClientState client) => Array.IndexOf(_clients, client) >= 0;

    /// <summary>Adds a monitor.</summary>
    /// <returns>False if the limit is reached.</returns>
    public bool TryAdd(ClientState client)
    {
        lock (_lock)
        {
            if (Has(client))
                return true;
            if (_clients.Length == ClientsMax)
                return false;
            _clients = [.. _clients, client];
            return true;
        }
    }

    public void Remove(ClientState client)
    {
        if (!IsActive)
            return;
        lock (_lock)
            _clients = Array.FindAll(_clients, other => other != client);
    }

    /// <summary>Sends a command to all monitors. Administrative commands are omitted, as in Redis.</summary>
    public void Publish(ClientState sender, CommandSpec command, RequestArguments arguments)
    {
        if (command.Is(CommandFlags.Admin))
            return;
        var now = view.UnixMicroseconds;
        using var line = new ReplyWriter(256);
        line.Raw("+"u8);
        line.Raw(System.Text.Encoding.UTF8.GetBytes(string.Create(
            CultureInfo.InvariantCulture,
            $"{now / 1_000_000}.{now % 1_000_000:000000} [{sender.Database} {sender.Address}]")));
        foreach (var argument in RedactedArguments.Of(command, arguments, ArgumentBytesMax, ArgumentsMax))
            Quote(line, argument);
        line.Raw("\r\n"u8);
        channels.Send(_clients, new ClientMessage(line));
    }

    private static void Quote(ReplyWriter line, byte[] argument)
    {
        Span<byte> quoted = new byte[(4 * argument.Length) + 3];
        var end = 0;
        quoted[end++] = (byte)' ';
        quoted[end++] = (byte)'"';
        foreach (var character in argument)
        {
            var escape = character switch
            {
                (byte)'"' or (byte)'\\' => character,
                (byte)'\n' => (byte)'n',
                (byte)'\r' => (byte)'r',
                (byte)'\t' => (byte)'t',
                (byte)'\a' => (byte)'a',
                (byte)'\b' => (byte)'b',
                < 0x20 or > 0x7E => (byte)'x',
                _ => (byte)0,
            };
            if (escape != 0)
                quoted[end++] = (byte)'\\';
            quoted[end++] = escape == 0 ? character : escape;
            if (escape == 'x')
            {
                quoted[end++] = Digit(character >> 4);
                quoted[end++] = Digit(character & 15);
            }
        }

        quoted[end++] = (byte)'"';
        line.Raw(quoted[..end]);
    }

    private static byte Digit(int value) => (byte)"0123456789abcdef"[value];
}
