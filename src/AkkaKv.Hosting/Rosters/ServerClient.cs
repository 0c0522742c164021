using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using AkkaKv.Polling;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Hosting;

/// <summary>Sends single commands to the client ports of servers, each on a connection of its own.</summary>
/// <param name="login">The user, the password and the TLS handshake.</param>
internal sealed class ServerClient(JoinOptions login)
{
    private const int ReplyBytesMax = 128 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the TLS handshake of a client that has a server's certificate and CA.</summary>
    public static Func<Stream, string, CancellationToken, Task<Stream>> SecureWith(ServerCertificate certificate) =>
        async (connection, host, cancellation) =>
        {
            var stream = new SslStream(connection);
            await stream.AuthenticateAsClientAsync(certificate.CreateClientOptions(host), cancellation).ConfigureAwait(false);
            return stream;
        };

    public static string NameOf(DnsEndPoint server) => ServerEndpoint.Format(server.Host, server.Port);

    /// <summary>Reverses <see cref="NameOf"/>. Returns null for any other text.</summary>
    public static DnsEndPoint? AddressOf(string name) =>
        name.LastIndexOf(':') is var colon and > 0 && ushort.TryParse(name.AsSpan(colon + 1), out var port)
        && name[..colon].Trim('[', ']') is { Length: > 0 } host
            ? new DnsEndPoint(host, port)
            : null;

    /// <exception cref="IOException">The server is unreachable or not ready. A later attempt may succeed.</exception>
    /// <exception cref="KeyValueStoreException">The server refuses the login or the command.</exception>
    public async Task<RespValue> ExecuteAsync(DnsEndPoint server, string[] command, CancellationToken cancellation)
    {
        var name = NameOf(server);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        try
        {
            using var connection = await RespConnection.OpenAsync(
                ServerEndpoint.Dialable(server.Host), server.Port, plain => login.Secure?.Invoke(plain, server.Host, timeout.Token),
                timeout.Token).ConfigureAwait(false);
            connection.ReplyBytesMax = ReplyBytesMax;
            if (login.Password is { Length: > 0 } password)
                await ExchangeAsync(connection, name, ["AUTH", login.User, password], timeout.Token).ConfigureAwait(false);
            return await ExchangeAsync(connection, name, command, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is EndOfStreamException or InvalidDataException)
        {
            throw new IOException($"{name}: no valid reply (check that this is a client port, and whether it needs TLS)", e);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{name}: no reply within {Timeout.TotalSeconds} s");
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException)
        {
            throw new IOException($"{name}: {e.Message}", e);
        }
    }

    private static async Task<RespValue> ExchangeAsync(
        RespConnection connection, string server, string[] command, CancellationToken cancellation)
    {
        var reply = await connection.ExecuteAsync(command, cancellation).ConfigureAwait(false);
        return !reply.IsError ? reply
            : KeyValueStoreException.FromError(reply.Text).IsTransient ? throw new IOException(reply.Text)
            : throw new KeyValueStoreException($"{server} replied to {command[0]} with '{reply.Text}'");
    }
}
