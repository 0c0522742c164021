using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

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
        var (input, reader) = (PipeReader.Create(client.GetStream()), new ReplyReader());
        while (await input.ReadAsync() is { IsCompleted: false, Buffer: var unread })
        {
            while (reader.Read(unread.ToArray(), out var request, out var consumed) == OperationStatus.Done)
            {
                unread = unread.Slice(consumed);
                string[] command = [.. request!.Items.Select(static argument => Encoding.Latin1.GetString(argument.Bytes.Span))];
                if (Reply is { } reply)
                    await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes($"{Answer(command, reply)}\r\n"));
            }

            input.AdvanceTo(unread.Start, unread.End);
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
