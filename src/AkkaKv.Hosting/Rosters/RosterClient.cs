using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>The reply to <c>MEMBER ROSTER</c>.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Roster">The committed roster; null while the cluster has the servers with which it was configured.</param>
/// <param name="Settings">See <see cref="SharedSettings"/>.</param>
internal sealed record FetchedRoster(string Cluster, Roster? Roster, IReadOnlyDictionary<string, string> Settings);

/// <summary>Fetches the roster from a server's client port.</summary>
internal sealed class RosterClient(KeyValueStoreOptions options, JoinOptions join)
{
    private const int ReplyBytesMax = 128 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <exception cref="IOException">The server is unreachable or not ready. A later attempt may succeed.</exception>
    /// <exception cref="ConfigurationProblemException">The server refuses the request.</exception>
    public async Task<FetchedRoster> FetchAsync(DnsEndPoint server, CancellationToken cancellation)
    {
        var name = $"{server.Host}:{server.Port}";
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(server.Host, server.Port, timeout.Token).ConfigureAwait(false);
            await using var stream = await SecureAsync(client.GetStream(), server.Host, timeout.Token).ConfigureAwait(false);
            if ((join.Password ?? options.Requirepass) is { Length: > 0 } password)
                await ExecuteAsync(stream, name, ["AUTH", join.User, password], timeout.Token).ConfigureAwait(false);
            return Parse(await ExecuteAsync(stream, name, ["MEMBER", "ROSTER"], timeout.Token).ConfigureAwait(false));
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

    private async Task<Stream> SecureAsync(Stream connection, string host, CancellationToken cancellation)
    {
        if (join.Secure is { } secure) return await secure(connection, host, cancellation).ConfigureAwait(false);
        if (!options.Tls.Clients || options.Tls.Open() is not { } certificate) return connection;
        var stream = new SslStream(connection);
        await stream.AuthenticateAsClientAsync(certificate.CreateClientOptions(host), cancellation).ConfigureAwait(false);
        return stream;
    }

    private static async Task<RespValue> ExecuteAsync(Stream stream, string server, string[] command, CancellationToken cancellation)
    {
        var request = new ArrayBufferWriter<byte>();
        RequestWriter.Write(request, command);
        await stream.WriteAsync(request.WrittenMemory, cancellation).ConfigureAwait(false);
        var reply = await ReadAsync(stream, cancellation).ConfigureAwait(false);
        return !reply.IsError ? reply
            : reply.Text.StartsWith("LOADING", StringComparison.Ordinal) ? throw new IOException(reply.Text)
            : throw new ConfigurationProblemException($"Cannot join: {server} replied to {command[0]} with '{reply.Text}'");
    }

    private static async Task<RespValue> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        var (reader, buffer, length) = (new ReplyReader(), new byte[ReplyBytesMax], 0);
        while (await stream.ReadAsync(buffer.AsMemory(length), cancellation).ConfigureAwait(false) is var read and > 0)
        {
            length += read;
            var status = reader.Read(buffer.AsSpan(0, length), out var reply, out _);
            if (status == OperationStatus.Done) return reply!;
            if (status == OperationStatus.InvalidData || length == buffer.Length) break;
        }

        throw new IOException("no valid reply (check that this is a client port, and whether it needs TLS)");
    }

    private static FetchedRoster Parse(RespValue reply)
    {
        var fields = new Dictionary<string, string>();
        foreach (var pair in reply.Items.Chunk(2))
            fields[pair[0].Text] = pair[^1].Text;
        if (fields.Remove("cluster", out var cluster) && fields.Remove("roster", out var text))
        {
            var bytes = new byte[text.Length];
            var roster = Convert.TryFromBase64String(text, bytes, out var length) ? RosterCodec.Decode(bytes.AsSpan(0, length)) : null;
            if (roster is not null || text.Length == 0) return new FetchedRoster(cluster, roster, fields);
        }

        throw new IOException("the reply to MEMBER ROSTER is not one that this version can read");
    }
}
