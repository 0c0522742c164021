using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>A plain TCP client that sends one inline command and reads one reply.</summary>
internal static class RedisClient
{
    /// <summary>Sends a command on a new connection.</summary>
    /// <returns>The raw reply, or the content of a bulk string; null if the server does not respond.</returns>
    public static async Task<string?> SendAsync(int port, string command)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port, timeout.Token);
            var stream = client.GetStream();
            await stream.WriteAsync(Encoding.UTF8.GetBytes($"{command}\r\n"), timeout.Token);
            using var reader = new StreamReader(stream);
            var line = await reader.ReadLineAsync(timeout.Token);
            return line is ['$', >= '0' and <= '9', ..] ? await reader.ReadLineAsync(timeout.Token) : line;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
