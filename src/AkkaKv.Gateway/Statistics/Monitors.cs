using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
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

    /// <summary>The characters that are written as a backslash and the corresponding one of <see cref="EscapeLetters"/>.</summary>
    private const string Escaped = "\"\\\n\r\t\a\b";
    private const string EscapeLetters = "\"\\nrtab";

    private static readonly OwnedRequest Request = new("monitor");

    private readonly Lock _lock = new();
    private volatile ClientState[] _clients = [];

    public bool IsActive => _clients.Length > 0;

    public bool Has(ClientState client) => Array.IndexOf(_clients, client) >= 0;

    /// <summary>Returns false for a monitor whose user may no longer run MONITOR.</summary>
    public bool IsAllowed(ClientState client, User user) => !Has(client) || user.Authorize(CommandTable.Monitor, Request.Arguments) is null;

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
        var line = new StringBuilder();
        line.Append(CultureInfo.InvariantCulture, $"{now / 1_000_000}.{now % 1_000_000:000000} [{sender.Database} {sender.Address}]");
        foreach (var argument in RedactedArguments.Of(command, arguments, ArgumentBytesMax, ArgumentsMax))
            Quote(line, argument);
        using var writer = new ReplyWriter(256);
        writer.SimpleString(Encoding.UTF8.GetBytes(line.ToString()));
        channels.Send(_clients, new ClientMessage(writer));
    }

    private static void Quote(StringBuilder line, byte[] argument)
    {
        line.Append(" \"");
        foreach (var value in argument)
        {
            var character = (char)value;
            if (Escaped.IndexOf(character, StringComparison.Ordinal) is >= 0 and var escape)
                line.Append('\\').Append(EscapeLetters[escape]);
            else if (character is < ' ' or > '~')
                line.Append(CultureInfo.InvariantCulture, $"\\x{value:x2}");
            else
                line.Append(character);
        }

        line.Append('"');
    }
}
