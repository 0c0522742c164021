using System.Threading.Tasks.Sources;

namespace AkkaKv.Polling;

/// <summary>
/// Adapts a non-blocking socket to the stream that <c>SslStream</c> needs. A read without data stays pending until
/// <see cref="ResumeRead"/>, which runs its continuations inline on the calling thread. Writes never block: bytes that do not fit in the
/// socket are buffered, and the caller must not write again until they are flushed.
/// </summary>
internal sealed class TlsTransportStream(PolledSocket socket) : Stream, IValueTaskSource<int>
{
    /// <summary>
    /// The maximum number of bytes read per readiness event. Without it, a peer that sends only empty TLS records could monopolize the
    /// loop.
    /// </summary>
    private const int ReadBudgetBytes = 256 * 1024;

    private readonly ReceiveBuffer _unsent = new();
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _buffer;
    private bool _isReading;
    private bool _isReadable;
    private int _readBudget;

    /// <summary>The stream that has replaced the polled socket; null while the loop polls it.</summary>
    private Stream? _detached;

    /// <summary>True if no written bytes are waiting to be sent.</summary>
    public bool IsFlushed => _unsent.IsEmpty;

    /// <summary>The memory of the bytes that wait to be sent. Readable from any thread.</summary>
    public int BufferedBytes => _unsent.Bytes;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Resumes a pending read. Called when the socket is readable or the connection has ended.</summary>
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

    /// <summary>Sends as many buffered bytes as the socket accepts.</summary>
    /// <returns>False if the connection is broken.</returns>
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

    /// <summary>Continues on an asynchronous stream, which this one then owns. Completes with the pending read, if there is one.</summary>
    public async Task SwitchToAsync(Stream detached)
    {
        _detached = detached;
        if (!IsFlushed)
            throw Failure();
        if (_isReading)
            _read.SetResult(await detached.ReadAsync(_buffer).ConfigureAwait(false));
    }

    /// <summary>Reads from the socket. With an empty buffer it only waits for data, so idle connections need no memory.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_detached is not null)
            return _detached.ReadAsync(buffer, cancellationToken);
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
        if (_detached is not null)
            return _detached.WriteAsync(buffer, cancellationToken);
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
            var free = _unsent.GetSpan();
            var count = Math.Min(free.Length, rest.Length);
            rest[..count].CopyTo(free);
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
        {
            _unsent.Dispose();
            _detached?.Dispose();
        }

        base.Dispose(disposing);
    }

    private int Receive(Span<byte> buffer)
    {
        var received = socket.Receive(buffer);
        _isReadable = received == buffer.Length || received == 0; // A short read has drained the socket.
        _readBudget -= received;
        return received;
    }

    private static ConnectionBrokenException Failure() => new();

    /// <summary>A failure of the socket itself, as opposed to a TLS error.</summary>
    internal sealed class ConnectionBrokenException() : IOException("The connection is broken.");
}
