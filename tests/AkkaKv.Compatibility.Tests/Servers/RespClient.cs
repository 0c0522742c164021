using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests.Servers;

/// <summary>One RESP2 connection that never retries or fails over. Arguments are Latin-1, so that a string can hold any bytes.</summary>
internal sealed class RespClient : IDisposable
{
    private readonly TcpClient _tcp = new() { NoDelay = true, ReceiveTimeout = (int)ServerProcess.Timeout.TotalMilliseconds };
    private readonly ReplyReader _reader = new();
    private byte[] _input = new byte[64 * 1024];
    private int _length;

    public RespClient(int port) => _tcp.Connect(IPAddress.Loopback, port);

    public static ReadOnlyMemory<byte>[] Encode(IEnumerable<string> arguments) =>
        [.. arguments.Select(static argument => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(argument))];

    public RespValue Send(params string[] command) => Pipeline([command])[0];

    /// <summary>Sends a command that must not fail.</summary>
    public RespValue Require(params string[] command)
    {
        var reply = Send(command);
        Assert.False(reply.IsError, $"{command[0]} failed: {reply.Text}");
        return reply;
    }

    /// <summary>Sends the commands in one write, so that the server logs them as one request.</summary>
    public RespValue[] Pipeline(IReadOnlyList<string[]> commands)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var command in commands) RequestWriter.Write(output, Encode(command));
        _tcp.GetStream().Write(output.WrittenSpan);
        return [.. commands.Select(_ => Receive())];
    }

    public void Dispose() => _tcp.Dispose();

    private RespValue Receive()
    {
        while (true)
        {
            var status = _reader.Read(_input.AsSpan(0, _length), out var reply, out var consumed);
            if (status == OperationStatus.InvalidData) throw new InvalidDataException("The server sent a malformed reply.");
            if (status == OperationStatus.Done)
            {
                _input.AsSpan(consumed.._length).CopyTo(_input);
                _length -= consumed;
                return reply!;
            }

            if (_length == _input.Length) Array.Resize(ref _input, 2 * _length);
            _length += _tcp.GetStream().ReadAtLeast(_input.AsSpan(_length), 1);
        }
    }
}
