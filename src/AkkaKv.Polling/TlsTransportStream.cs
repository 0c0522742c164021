using System.Threading.Tasks.Sources;

namespace AkkaKv.Polling;

/// <summary>
/// The encrypted side of a connection, as .NET's implementation of TLS wants it: a stream. It waits for nothing: a read for which nothing
/// has arrived goes on inside of <see cref="ResumeRead"/>, on the thread that calls it, and so does all that waited for the read. What the
/// socket has no room for is kept, and the caller writes no more before that is gone.
/// </summary>
internal sealed class TlsTransportStream(PolledSocket socket) : Stream, IValueTaskSource<int>
{
    /// <summary>
    /// Bytes that are read at one go: TLS has records without any content, and who sends nothing but those would keep the others waiting.
    /// </summary>
    private const int ReadBudgetBytes = 256 * 1024;

    private readonly ReceiveBuffer _unsent = new();
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _buffer;
    private bool _isReading;
    private bool _isReadable;
    private int _readBudget;

    /// <summary>All that was written is sent.</summary>
    public bool IsFlushed => _unsent.IsEmpty;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Something has arrived, or the connection has ended: whoever waits for that goes on.</summary>
    public void ResumeRead()
    {
        (_isReadable, _readBudget) = (true, ReadBudgetBytes);
        if (!_isReading)
            return;

        var received = _buffer.IsEmpty ? 0 : Receive(_buffer.Span);
        if (received == NativeSocket.WouldBlock)
            return;
        _isReading = false;
        if (received == NativeSocket.Broken)
            _read.SetException(Failure());
        else
            _read.SetResult(received);
    }

    /// <summary>Sends what is left.</summary>
    /// <returns>False when the connection is broken.</returns>
    public bool TryFlush()
    {
        while (!_unsent.IsEmpty)
        {
            var sent = socket.Send(_unsent.Unread);
            if (sent == NativeSocket.Broken)
                return false;
            if (sent == NativeSocket.WouldBlock)
                return true;
            _unsent.Consume(sent);
        }

        _unsent.Release();
        return true;
    }

    /// <summary>Without room it only waits until there is something to read: nobody needs memory for that.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var received = !_isReadable || _readBudget <= 0 ? NativeSocket.WouldBlock : buffer.IsEmpty ? 0 : Receive(buffer.Span);
        if (received == NativeSocket.Broken)
            return ValueTask.FromException<int>(Failure());
        if (received >= 0)
            return new ValueTask<int>(received);

        _read.Reset();
        (_buffer, _isReading) = (buffer, true);
        return new ValueTask<int>(this, _read.Version);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var rest = buffer.Span;
        if (_unsent.IsEmpty)
        {
            var sent = socket.Send(rest);
            if (sent == NativeSocket.Broken)
                return ValueTask.FromException(Failure());
            rest = rest[Math.Max(sent, 0)..];
        }

        while (!rest.IsEmpty)
        {
            var room = _unsent.GetSpan();
            var count = Math.Min(room.Length, rest.Length);
            rest[..count].CopyTo(room);
            _unsent.Advance(count);
            rest = rest[count..];
        }

        return ValueTask.CompletedTask;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _unsent.Dispose();
        base.Dispose(disposing);
    }

    private int Receive(Span<byte> buffer)
    {
        var received = socket.Receive(buffer);
        _isReadable = received == buffer.Length || received == 0; // After less there is nothing left; if there is, that is announced.
        _readBudget -= received;
        return received;
    }

    private static ConnectionBrokenException Failure() => new();

    /// <summary>The socket says so, and not what came by it.</summary>
    internal sealed class ConnectionBrokenException() : IOException("The connection is broken.");
}
