using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Actors.Tests.Clustering;

namespace AkkaKv.Actors.Tests.Scenarios;

/// <summary>A minimal Redis client that sends inline commands and reads single-line replies.</summary>
internal sealed class InlineCommandClient(TcpClient connection) : IDisposable
{
    private readonly StreamReader _reader = new(connection.GetStream());

    public static async Task<InlineCommandClient> ConnectAsync(IPEndPoint endpoint)
    {
        var connection = new TcpClient(endpoint.AddressFamily);
        await connection.ConnectAsync(endpoint);
        return new InlineCommandClient(connection);
    }

    /// <summary>Returns the content of a bulk string, or the line of any other reply.</summary>
    public async Task<string> SendAsync(string command)
    {
        using var timeout = new CancellationTokenSource(InProcessCluster.Timeout);
        await connection.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"{command}\r\n"), timeout.Token);
        var line = await _reader.ReadLineAsync(timeout.Token);
        var reply = line is ['$', not '-', ..] ? await _reader.ReadLineAsync(timeout.Token) : line;
        return reply ?? throw new EndOfStreamException("The gateway closed the connection.");
    }

    public void Dispose()
    {
        _reader.Dispose();
        connection.Dispose();
    }
}
