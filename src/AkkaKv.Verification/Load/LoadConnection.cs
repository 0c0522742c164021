using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Verification.Load;

/// <summary>One connection of a <see cref="LoadWorker"/>, with its in-flight requests, incomplete input and unsent output.</summary>
internal sealed class LoadConnection : IDisposable
{
    private const int ErrorBytesShown = 160;
    private const int SpareBytes = 4096;

    private readonly LoadWorker _worker;
    private readonly Socket _socket;
    private readonly WireProtocol _wire;
    private readonly Request[] _requests;
    private readonly int _handle;
    private byte[] _unread = [];
    private int _unreadBytes;
    private byte[] _unsent = [];
    private int _unsentStart;
    private int _unsentEnd;
    private int _oldest;

    public LoadConnection(LoadWorker worker, IPEndPoint server, WireProtocol wire, int number, int depth)
    {
        _worker = worker;
        _wire = wire;
        _requests = new Request[depth];
        Number = number;
        _socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _socket.Connect(server);
        _socket.Blocking = false;
        _handle = (int)_socket.Handle;
    }

    private record struct Request(long Start, int Key, bool IsPut);

    /// <summary>The index among the worker's connections.</summary>
    public int Number { get; }

    public int Handle => _handle;

    public int InFlight { get; private set; }

    /// <summary>
    /// The number of further requests that may be sent; 0 while earlier requests wait for space in the socket's send buffer.
    /// </summary>
    public int Free => _unsentEnd > 0 || IsClosed ? 0 : _requests.Length - InFlight;

    public bool IsClosed { get; private set; }

    public void Begin() => Send(_wire.Preface);

    /// <summary>Sends requests, with one system call if they fit the worker's buffer.</summary>
    /// <param name="count">The number of requests, at most <see cref="Free"/>.</param>
    /// <param name="start">The timestamp from which their latency is measured.</param>
    public void Issue(int count, long start)
    {
        var output = _worker.Output;
        var length = 0;
        for (; count > 0 && _worker.TryNext(out var key, out var isPut); count--)
        {
            if (output.Length - length < _wire.RequestBytesMax)
            {
                Send(output.AsSpan(0, length));
                length = 0;
            }

            length += isPut
                ? _wire.WritePut(output.AsSpan(length), key, _worker.Data.NextVersion(key))
                : _wire.WriteGet(output.AsSpan(length), key);
            _requests[(_oldest + InFlight++) % _requests.Length] = new Request(start, key, isPut);
        }

        Send(output.AsSpan(0, length));
    }

    /// <summary>Reads the available input, and verifies and counts each reply.</summary>
    /// <returns>The number of completed requests.</returns>
    public int Receive()
    {
        // Complete replies are parsed in the worker's buffer, which stays in the CPU cache. A partial reply accumulates in this
        // connection's own buffer.
        var input = _unreadBytes == 0 ? _worker.Input : _unread;
        var received = Native.Receive(_handle, input, _unreadBytes);
        if (received <= 0)
        {
            if (received == 0 || Marshal.GetLastPInvokeError() is not (Native.Again or Native.Interrupted))
                Fail("The connection was closed");
            return 0;
        }

        var now = LoadWorker.Now;
        var remaining = input.AsSpan(0, _unreadBytes + received);
        var completed = 0;
        while (!remaining.IsEmpty)
        {
            var status = _wire.Read(remaining, out var consumed, out var kind, out var text);
            if (status == OperationStatus.NeedMoreData)
                break;
            if (status == OperationStatus.InvalidData || (kind != ReplyKind.Intermediate && InFlight == 0))
            {
                Fail("The server sent an invalid or unexpected reply");
                return completed;
            }

            if (kind != ReplyKind.Intermediate)
            {
                CompleteRequest(kind, text, now);
                completed++;
            }

            remaining = remaining[consumed..];
        }

        BufferIncomplete(remaining);
        SendControlMessages();
        return completed;
    }

    /// <summary>Sends the output that did not fit into the socket earlier.</summary>
    public void Flush()
    {
        var sent = Native.Send(_handle, _unsent.AsSpan(_unsentStart, _unsentEnd - _unsentStart));
        if (sent > 0)
            _unsentStart += sent;
        if (_unsentStart < _unsentEnd)
            return;

        _unsentStart = _unsentEnd = 0;
        _worker.Poll.Change(_handle, Number, forOutput: false);
    }

    public void Dispose() => _socket.Dispose();

    private void CompleteRequest(ReplyKind kind, ReadOnlySpan<byte> text, long now)
    {
        ref var request = ref _requests[_oldest];
        _oldest = (_oldest + 1) % _requests.Length;
        InFlight--;
        var problem = kind switch
        {
            ReplyKind.Error => "refused: " + Encoding.Latin1.GetString(text[..Math.Min(text.Length, ErrorBytesShown)]),
            ReplyKind.Ok when request.IsPut => null,
            ReplyKind.Unverified => null,
            ReplyKind.Nil when !request.IsPut && !_worker.Data.IsFilled => null,
            ReplyKind.Nil when !request.IsPut => "WRONG: a key that was written is missing",
            ReplyKind.Value when !request.IsPut =>
                _worker.Data.WasWritten(text, request.Key) ? null : "WRONG: a value that was never written",
            _ => "WRONG: a reply that does not match the request",
        };
        _worker.RecordReply(request.IsPut, request.Start, now, problem);
    }

    private void SendControlMessages()
    {
        Span<byte> buffer = stackalloc byte[256];
        while (_wire.WriteControlMessage(buffer) is > 0 and var length)
            Send(buffer[..length]);
    }

    private void Send(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty || IsClosed)
            return;

        var sent = 0;
        if (_unsentEnd == 0)
        {
            sent = Native.Send(_handle, bytes);
            if (sent == bytes.Length)
                return;
            if (sent < 0 && Marshal.GetLastPInvokeError() is not (Native.Again or Native.Interrupted))
            {
                Fail("The connection was closed");
                return;
            }

            sent = Math.Max(sent, 0);
            _worker.Poll.Change(_handle, Number, forOutput: true);
        }

        var remaining = bytes[sent..];
        if (_unsent.Length < _unsentEnd + remaining.Length)
            Array.Resize(ref _unsent, Math.Max(2 * _unsent.Length, _unsentEnd + remaining.Length));
        remaining.CopyTo(_unsent.AsSpan(_unsentEnd));
        _unsentEnd += remaining.Length;
    }

    /// <summary>Moves an incomplete reply to the start of this connection's buffer, and ensures free space after it.</summary>
    private void BufferIncomplete(ReadOnlySpan<byte> remaining)
    {
        if (!remaining.IsEmpty && _unread.Length < remaining.Length + SpareBytes)
            _unread = new byte[Math.Max(remaining.Length, _wire.RequestBytesMax) + SpareBytes];
        remaining.CopyTo(_unread);
        _unreadBytes = remaining.Length;
    }

    private void Fail(string reason)
    {
        IsClosed = true;
        _worker.RecordProblem(reason, 1 + InFlight);
        InFlight = 0;
        _socket.Dispose();
    }
}
