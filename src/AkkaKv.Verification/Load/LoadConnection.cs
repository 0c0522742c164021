using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Verification.Load;

/// <summary>
/// One connection of a <see cref="LoadWorker"/>, with its in-flight requests, incomplete input and unsent output. It is a client by
/// itself, unless it belongs to a <see cref="ClusterLoadClient"/>.
/// </summary>
internal sealed class LoadConnection : ILoadClient, IDisposable
{
    public const string ClosedProblem = "The connection was closed";

    private const int ErrorBytesShown = 160;
    private const int MarginBytes = 4096;

    private readonly LoadWorker _worker;
    private readonly ClusterLoadClient? _owner;
    private readonly IPEndPoint _server;
    private readonly Socket _socket;
    private readonly WireProtocol _wire;
    private readonly LoadRequest[] _requests;
    private readonly int _handle;
    private byte[] _unread = [];
    private int _unreadBytes;
    private byte[] _unsent = [];
    private int _unsentStart;
    private int _unsentEnd;
    private int _oldest;

    public LoadConnection(LoadWorker worker, IPEndPoint server, WireProtocol wire, int number, int depth, ClusterLoadClient? owner)
    {
        _worker = worker;
        _owner = owner;
        _server = server;
        _wire = wire;
        _requests = new LoadRequest[depth];
        Number = number;
        _socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _socket.Connect(server);
        _socket.Blocking = false;
        _handle = (int)_socket.Handle;
    }

    /// <summary>The client that sends further requests when this connection has received replies.</summary>
    public ILoadClient Client => _owner ?? (ILoadClient)this;

    /// <summary>The index among the worker's connections.</summary>
    public int Number { get; }

    public int Handle => _handle;

    public int InFlight { get; private set; }

    public int Free => _unsentEnd > 0 || IsClosed ? 0 : _requests.Length - InFlight;

    public bool IsClosed { get; private set; }

    public void Begin() => Send(_wire.Preface);

    public void Issue(int count, long start)
    {
        var length = 0;
        for (; count > 0 && _worker.TryNext(out var key, out var isPut); count--)
            Append(new LoadRequest(start, key, isPut), ref length);
        Send(_worker.Output.AsSpan(0, length));
    }

    /// <summary>Sends requests, with one system call if they fit the worker's buffer.</summary>
    public void Issue(ReadOnlySpan<LoadRequest> requests)
    {
        var length = 0;
        foreach (var request in requests)
            Append(request, ref length);
        Send(_worker.Output.AsSpan(0, length));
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
                Fail(ClosedProblem);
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

    /// <summary>Encodes a request after the given length of the worker's buffer, which is sent first if it is full.</summary>
    private void Append(LoadRequest request, ref int length)
    {
        var output = _worker.Output;
        if (output.Length - length < _wire.RequestBytesMax)
        {
            Send(output.AsSpan(0, length));
            length = 0;
        }

        length += request.IsPut
            ? _wire.WritePut(output.AsSpan(length), request.Key, _worker.Data.NextVersion(request.Key))
            : _wire.WriteGet(output.AsSpan(length), request.Key);
        _requests[(_oldest + InFlight++) % _requests.Length] = request;
    }

    private void CompleteRequest(ReplyKind kind, ReadOnlySpan<byte> text, long now)
    {
        var request = _requests[_oldest];
        _oldest = (_oldest + 1) % _requests.Length;
        InFlight--;
        if (kind == ReplyKind.Error && _owner?.TryRedirect(request, text, _server) == true)
            return;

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
                Fail(ClosedProblem);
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
        if (!remaining.IsEmpty && _unread.Length < remaining.Length + MarginBytes)
            _unread = new byte[Math.Max(remaining.Length, _wire.RequestBytesMax) + MarginBytes];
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
