using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>
/// Sends one lease's commands to a separate cluster. It stays with a server that executes them, follows a redirection, and moves on to the
/// next server after any failure. The commands have one key, so that server belongs to the key's shard, where any server will do.
/// </summary>
internal sealed partial class RemoteStore(RemoteServers servers) : ICommandExecutor
{
    /// <summary>The server that executed the last command; null after a failure.</summary>
    private volatile RemoteServer? _current;

    /// <summary>The server whose turn it was last. Redirections do not count, or one to a dead server could repeat forever.</summary>
    private volatile RemoteServer? _turn;

    /// <summary>Matches the error of the server, and the text with which StackExchange.Redis replaces it.</summary>
    [GeneratedRegex(@"^(?:MOVED \d+|Key has MOVED to Endpoint) (?:\w+/)?(?<host>\S+):(?<port>\d{1,5})\b")]
    private static partial Regex Redirection { get; }

    public async Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation)
    {
        if (_current is not { IsSilent: false } server)
            _turn = server = await servers.NextAsync(_turn, cancellation).ConfigureAwait(false);
        _current = null;
        for (var isRedirected = false; ; isRedirected = true)
        {
            try
            {
                var reply = await server.ExecuteAsync(command, arguments, cancellation).ConfigureAwait(false);
                _current = server;
                return reply;
            }
            catch (RedisServerException error)
            {
                if (FindTarget(error.Message) is not { } target)
                    throw KeyValueStoreException.FromError(error.Message);
                server = servers.At(target);
                if (isRedirected || server.IsSilent)
                    throw KeyValueStoreException.FromError($"TRYAGAIN the lease's key is at {target}, which has not served it yet");
            }
        }
    }

    private static EndPoint? FindTarget(string error)
    {
        if (Redirection.Match(error) is not { Success: true } match)
            return null;
        var (host, port) = (match.Groups["host"].Value, int.Parse(match.Groups["port"].ValueSpan, CultureInfo.InvariantCulture));
        return IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, port) : new DnsEndPoint(host, port);
    }
}
