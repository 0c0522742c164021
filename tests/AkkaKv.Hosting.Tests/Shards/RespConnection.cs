using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Tests.Shards;

/// <summary>A connection to the client port of an embedded server, for the commands that the .NET API lacks.</summary>
internal sealed class RespConnection(DnsEndPoint server) : IDisposable
{
    private readonly TcpClient _client = new(server.Host, server.Port);
    private readonly ReplyReader _reader = new();
    private byte[] _unread = [];

    public RespConnection(KeyValueStore store)
        : this(store.Options.Self.ClientAddress)
    {
    }

    public async Task SendAsync(params string[] lines) =>
        await _client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(string.Concat(lines.Select(static line => line + "\r\n"))));

    public async Task<string> ReadAsync()
    {
        using var timeout = new CancellationTokenSource(ApplicationFixture.Timeout);
        while (true)
        {
            if (_reader.Read(_unread, out var reply, out var consumed) == OperationStatus.Done)
            {
                _unread = _unread[consumed..];
                return $"{reply}";
            }

            var buffer = new byte[4096];
            var count = await _client.GetStream().ReadAtLeastAsync(buffer, 1, cancellationToken: timeout.Token);
            _unread = [.. _unread, .. buffer[..count]];
        }
    }

    public void Dispose() => _client.Dispose();
}
