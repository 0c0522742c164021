using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling;

/// <summary>
/// A TLS connection that runs on its member's event loop. Only the handshake steps run elsewhere, on the <see cref="HandshakeScheduler"/>,
/// and the member receives no events until the handshake ends. There is no handshake timeout: the member may dispose the connection at any
/// time.
/// </summary>
internal sealed class TlsConnection : PolledConnection
{
    /// <summary>The maximum payload of a TLS record. This also bounds the data buffered for a client that does not read.</summary>
    private const int RecordBytesMax = 16 * 1024;

    /// <summary>How long a disposed connection keeps trying to send its buffered data.</summary>
    private const int LingerMilliseconds = 1000;

    private readonly SocketMember _socketMember;
    private readonly PolledSocket _socket;
    private readonly TlsTransportStream _stream;
    private readonly SslStream _tls;
    private readonly HandshakeScheduler _scheduler;
    private readonly Func<SslStream, Task> _startHandshake;
    private Task? _handshake;

    /// <summary>A zero-byte read that completes when data is available or the stream has ended.</summary>
    private ValueTask<int> _readable;
    private bool _isStepRunning;
    private bool _isHandshakeDone;
    private bool _isBroken;
    private bool _isEndOfStream;
    private bool _isSliceScheduled;
    private bool _isShutdownRequested;
    private bool _isDisposed;

    private TlsConnection(LoopMember member, Socket socket, HandshakeScheduler scheduler, Func<SslStream, Task> startHandshake,
        int interest, int socketInterest)
    {
        Member = member;
        Interest = interest;
        _socketMember = new SocketMember(this, member.Loop);
        _socket = new PolledSocket(_socketMember, socket, socketInterest);
        _stream = new TlsTransportStream(_socket);
        _tls = new SslStream(_stream);
        (_scheduler, _startHandshake) = (scheduler, startHandshake);
    }

    /// <summary>The member to notify. Another member of the same loop may take over the connection.</summary>
    public LoopMember Member { get; set; }

    /// <summary>The peer's certificate. Null before the handshake ends, or if the peer sent none.</summary>
    public X509Certificate2? PeerCertificate => _isHandshakeDone ? _tls.RemoteCertificate as X509Certificate2 : null;

    /// <summary>
    /// Why the handshake failed, for example an untrusted certificate or a peer that does not use TLS. Null if it is pending or succeeded,
    /// or if the TCP connection itself was refused or broken.
    /// </summary>
    public string? HandshakeError => (_isHandshakeDone ? _handshake!.Exception?.GetBaseException() : null) switch
    {
        null or TlsTransportStream.ConnectionBrokenException => null,
        var error => error.Message,
    };

    /// <summary>True if the handshake failed because the peer closed the connection, as a probe does, or a peer that timed out.</summary>
    public bool WasHandshakeAbandoned => _isHandshakeDone && _handshake!.Exception?.GetBaseException() is IOException;

    /// <inheritdoc/>
    public override int Descriptor => _socket.Descriptor;

    /// <inheritdoc/>
    public override PolledSocket Socket => _socket;

    /// <inheritdoc/>
    public override int BufferedBytes => _stream.BufferedBytes;

    /// <summary>Creates the server side of a TLS connection.</summary>
    /// <param name="member">The member to notify.</param>
    /// <param name="socket">The socket; the connection takes ownership.</param>
    /// <param name="options">Returns the TLS options. Called on the thread pool, because it may read files.</param>
    /// <param name="scheduler">Runs the handshake steps.</param>
    /// <param name="interest">The events to wait for, as <see cref="NativeSocket"/> flags.</param>
    public static TlsConnection Accept(
        LoopMember member, Socket socket, Func<SslServerAuthenticationOptions> options, HandshakeScheduler scheduler, int interest) =>
        new(member, socket, scheduler, stream => stream.AuthenticateAsServerAsync(options()), interest, NativeSocket.In);

    /// <summary>Creates the client side of a TLS connection. The socket may still be connecting.</summary>
    /// <inheritdoc cref="Accept"/>
    public static TlsConnection Connect(
        LoopMember member, Socket socket, Func<SslClientAuthenticationOptions> options, HandshakeScheduler scheduler, int interest) =>
        new(member, socket, scheduler, stream => stream.AuthenticateAsClientAsync(options()), interest, NativeSocket.Out);

    /// <inheritdoc/>
    public override int Receive(Span<byte> buffer)
    {
        if (_isBroken || _isEndOfStream)
            return _isBroken ? NativeSocket.Broken : 0;
        if (_isHandshakeDone && !_readable.IsCompleted)
            _stream.ResumeRead();
        if (!_isHandshakeDone || !_readable.IsCompleted)
            return NativeSocket.WouldBlock;

        var chunk = ArrayPool<byte>.Shared.Rent(RecordBytesMax);
        try
        {
            (var readable, _readable) = (_readable, default);
            readable.GetAwaiter().GetResult();
            var reading = _tls.ReadAsync(chunk.AsMemory(0, Math.Min(buffer.Length, RecordBytesMax)));
            var received = reading.IsCompleted
                ? reading.Result
                : throw new InvalidOperationException("A TLS read of buffered data blocked.");
            chunk.AsSpan(0, received).CopyTo(buffer);
            _isEndOfStream = received == 0;
            if (!_isEndOfStream)
                StartZeroByteRead();
            return received;
        }
        catch (IOException)
        {
            _isBroken = true;
            return NativeSocket.Broken;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    /// <inheritdoc/>
    public override int Send(ReadOnlySpan<byte> bytes)
    {
        if (_isBroken)
            return NativeSocket.Broken;
        if (!_isHandshakeDone || !_stream.IsFlushed)
            return NativeSocket.WouldBlock;

        var count = Math.Min(bytes.Length, RecordBytesMax);
        var chunk = ArrayPool<byte>.Shared.Rent(RecordBytesMax);
        try
        {
            bytes[..count].CopyTo(chunk);
            _tls.WriteAsync(chunk.AsMemory(0, count)).AsTask().GetAwaiter().GetResult(); // Completes synchronously.
            return count;
        }
        catch (IOException)
        {
            _isBroken = true;
            return NativeSocket.Broken;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    /// <inheritdoc/>
    public override void SetInterest(int interest)
    {
        Interest = interest;
        if (_isHandshakeDone)
            UpdateSocketInterest();
    }

    /// <inheritdoc/>
    public override void ShutdownSend()
    {
        _isShutdownRequested = true;
        try
        {
            if (_isHandshakeDone && !_isBroken)
                _tls.ShutdownAsync().GetAwaiter().GetResult();
        }
        catch (Exception)
        {
            _isBroken = true; // ShutdownAsync can throw OpenSSL exceptions, whose types are internal to .NET.
        }

        if (_stream.IsFlushed)
            _socket.ShutdownSend();
    }

    /// <summary>
    /// Takes the connection off the loop, which ends the use of this object. Returns a stream that owns it, once the peer sends again.
    /// </summary>
    public async Task<Stream> DetachAsync()
    {
        try
        {
            var network = _socket.Detach();
            _isDisposed = true;
            await _stream.SwitchToAsync(network).ConfigureAwait(false);
            await _readable.ConfigureAwait(false); // SslStream allows one read at a time.
            return _tls;
        }
        catch
        {
            await _tls.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        if (_isStepRunning)
            return; // OnHandshakeStepDone closes the connection.
        if (_isBroken || _stream.IsFlushed)
        {
            Close();
            return;
        }

        _socket.SetInterest(NativeSocket.Out);
        _socketMember.Loop.ScheduleTimer(_socketMember, _socketMember.Loop.Now + LingerMilliseconds);
    }

    /// <inheritdoc/>
    public override void Reset()
    {
        if (_isDisposed || _isStepRunning)
        {
            Dispose();
            return;
        }

        _isDisposed = _isBroken = true;
        _socket.Reset();
        _tls.Dispose();
    }

    [SuppressMessage("Reliability", "CA2012", Justification = "Receive consumes the result once. A Task would allocate per request.")]
    private void StartZeroByteRead() => _readable = _tls.ReadAsync(Memory<byte>.Empty);

    private void Close()
    {
        _isBroken = true;
        _socket.Dispose();
        _tls.Dispose();
    }

    private void OnReady(int ready)
    {
        // The step uses the descriptor on another thread. Once closed, its number could belong to another connection.
        if (_isStepRunning)
            return;
        if ((ready & NativeSocket.Out) != 0 && !_stream.IsFlushed)
            Flush();
        if (_isDisposed)
        {
            if (_isBroken || _stream.IsFlushed || (ready & (NativeSocket.Error | NativeSocket.HangUp)) != 0)
                Close();
            return;
        }

        if (!_isHandshakeDone)
        {
            ScheduleHandshakeStep();
            return;
        }

        if ((ready & (NativeSocket.In | NativeSocket.Error | NativeSocket.HangUp)) != 0)
            _stream.ResumeRead();
        NotifyMember(ready & ~(NativeSocket.In | NativeSocket.Out));
    }

    private void Flush()
    {
        _isBroken |= !_stream.TryFlush();
        if (_stream.IsFlushed && _isShutdownRequested)
            _socket.ShutdownSend();
    }

    /// <summary>Schedules the next handshake step. The loop's thread must not touch the stream until the step is done.</summary>
    private void ScheduleHandshakeStep()
    {
        _isStepRunning = true;
        // Hang-ups cannot be masked. Edge triggering reports them only once.
        _socket.SetInterest(NativeSocket.Edge);
        _scheduler.Schedule(_socketMember);
    }

    /// <summary>Runs on the thread pool. The handshake's continuations execute inline here.</summary>
    private void RunHandshakeStep()
    {
        _stream.ResumeRead();
        _handshake ??= _startHandshake(_tls);
    }

    private void OnHandshakeStepDone()
    {
        _isStepRunning = false;
        if (_isDisposed)
        {
            Close();
            return;
        }

        if (!_handshake!.IsCompleted)
        {
            _socket.SetInterest(_stream.IsFlushed ? NativeSocket.In : NativeSocket.In | NativeSocket.Out);
            return;
        }

        _isHandshakeDone = true;
        _isBroken = !_handshake.IsCompletedSuccessfully;
        _ = _handshake.Exception; // Mark the exception as observed.
        if (!_isBroken)
            StartZeroByteRead();
        UpdateSocketInterest();
        NotifyMember(_isBroken ? NativeSocket.Error | NativeSocket.HangUp : 0);
    }

    /// <summary>Notifies the member of the events that are both ready and of interest to it.</summary>
    private void NotifyMember(int ready)
    {
        if (_isBroken || _isEndOfStream || _readable.IsCompleted)
            ready |= NativeSocket.In;
        if (_isBroken || _stream.IsFlushed)
            ready |= NativeSocket.Out;
        ready &= Interest | NativeSocket.Error | NativeSocket.HangUp;
        if (ready != 0)
            Member.OnReady(ready);
        if (!_isDisposed)
            // Even without a notification: otherwise a flushed socket would keep reporting that it is writable.
            UpdateSocketInterest();
    }

    /// <summary>
    /// Updates the polled events. Data that is already decrypted raises no socket event, so it is delivered in a time slice.
    /// </summary>
    private void UpdateSocketInterest()
    {
        _socket.SetInterest(_stream.IsFlushed ? Interest : Interest | NativeSocket.Out);
        if (_isSliceScheduled || (Interest & NativeSocket.In) == 0 || !(_isBroken || _isEndOfStream || _readable.IsCompleted))
            return;
        _isSliceScheduled = true;
        _socketMember.Loop.ScheduleSlice(_socketMember);
    }

    /// <summary>Receives the loop's callbacks for the underlying socket.</summary>
    private sealed class SocketMember(TlsConnection connection, EventLoop loop) : LoopMember(loop), IThreadPoolWorkItem
    {
        public override void OnReady(int ready) => connection.OnReady(ready);

        public override void OnSignals(int signals) => connection.OnHandshakeStepDone();

        public override void OnTimeSlice()
        {
            connection._isSliceScheduled = false;
            if (!connection._isDisposed)
                connection.NotifyMember(0);
        }

        public override void OnTimer()
        {
            if (!connection._isBroken)
                connection.Close();
        }

        public override void OnFailure(Exception failure) => connection.Member.OnFailure(failure);

        void IThreadPoolWorkItem.Execute()
        {
            try
            {
                connection.RunHandshakeStep();
            }
            catch (Exception failure)
            {
                connection._handshake = Task.FromException(failure);
            }

            Post(1);
        }
    }
}
