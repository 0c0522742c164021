using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Coordination.Tests;

/// <summary>A replica in cluster mode that gives one reply to all commands of a lock.</summary>
internal sealed class MockServer : IDisposable
{
    private const string Info = "redis_version:8.0.0\r\nredis_mode:cluster\r\nrole:slave\r\n";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _requests;

    public MockServer()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>The reply without its line break; null to freeze.</summary>
    public string? Reply { get; set; } = ":1";

    /// <summary>The number of a lock's commands so far.</summary>
    public int Requests => Volatile.Read(ref _requests);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var connection = client;
        using var reader = new StreamReader(client.GetStream(), Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        while (await reader.ReadLineAsync() is ['*', .. var count])
        {
            var command = new string[int.Parse(count, null)];
            for (var i = 0; i < command.Length; i++)
            {
                var text = new char[int.Parse((await reader.ReadLineAsync())![1..], null) + 2];
                await reader.ReadBlockAsync(text);
                command[i] = new string(text[..^2]);
            }

            if (Reply is { } reply)
                await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes($"{Answer(command, reply)}\r\n"));
        }
    }

    private string Answer(string[] command, string reply)
    {
        if (!command.Any(static argument => argument.StartsWith("akkakv:lease:", StringComparison.Ordinal)))
        {
            return command[0] switch
            {
                "PING" => "+PONG",
                "ECHO" => $"${command[1].Length}\r\n{command[1]}",
                "INFO" => $"${Info.Length}\r\n{Info}",
                _ => "-ERR unknown command",
            };
        }

        Interlocked.Increment(ref _requests);
        return reply;
    }
}
