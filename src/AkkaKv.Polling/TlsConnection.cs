using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling;

/// <summary>
/// A connection by TLS. It lives on the loop like its member, who is told of nothing before both sides know each other: only the steps of
/// that run elsewhere (<see cref="HandshakeScheduler"/>). It has no limit of time for them; the member may dispose of it at any moment.
/// </summary>
public sealed class TlsConnection : PolledConnection
{
    /// <summary>What one record of TLS can hold, and what is kept for a client that takes nothing.</summary>
    private const int RecordBytesMax = 16 * 1024;

    /// <summary>For what was sent before the connection was disposed of, in milliseconds.</summary>
    private const int LingerMilliseconds = 1000;

    private readonly SocketMember _socketMember;
    private readonly PolledSocket _socket;
    private readonly TlsTransportStream _stream;
    private readonly SslStream _tls;
    private readonly HandshakeScheduler _scheduler;
    private readonly Func<SslStream, Task> _startHandshake;
    private Task? _handshake;

    /// <summary>Completes when there is something to receive, or never will be.</summary>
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

    /// <summary>Who is told what it is ready for; another one on the same loop may take it over.</summary>
    public LoopMember Member { get; set; }

    /// <summary>Who the other side has proved to be; null before that, and of who need not.</summary>
    public X509Certificate2? PeerCertificate => _isHandshakeDone ? _tls.RemoteCertificate as X509Certificate2 : null;

    /// <summary>
    /// Why the two sides do not speak with each other: one does not trust the other, or speaks no TLS. Null while they may, and when the
    /// connection was refused or broke.
    /// </summary>
    public string? HandshakeError => (_isHandshakeDone ? _handshake!.Exception?.GetBaseException() : null) switch
    {
        null or TlsTransportStream.ConnectionBrokenException => null,
        var error => error.Message,
    };

    /// <inheritdoc/>
    public override int Descriptor => _socket.Descriptor;

    /// <summary>Greets who has connected.</summary>
    /// <param name="member">Whom it serves.</param>
    /// <param name="socket">It is this one's from now on.</param>
    /// <param name="options">Say who this server is, and whom it wants to know. Asked for elsewhere: they may come from files.</param>
    /// <param name="scheduler">Does the arithmetic.</param>
    /// <param name="interest">What the member waits for; bits of <see cref="NativeSocket"/>.</param>
    public static TlsConnection Accept(
        LoopMember member, Socket socket, Func<SslServerAuthenticationOptions> options, HandshakeScheduler scheduler, int interest) =>
        new(member, socket, scheduler, stream => stream.AuthenticateAsServerAsync(options()), interest, NativeSocket.In);

    /// <summary>Greets somebody to whom the socket connects, or has connected.</summary>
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
            _tls.WriteAsync(chunk.AsMemory(0, count)).AsTask().GetAwaiter().GetResult(); // It waits for nothing.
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
            _isBroken = true; // Here .NET lets failures of OpenSSL through as they are, of a type that nobody can name.
        }

        if (_stream.IsFlushed)
            _socket.ShutdownSend();
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        if (_isStepRunning)
            return; // When the step is done.
        if (_isBroken || _stream.IsFlushed)
        {
            Close();
            return;
        }

        _socket.SetInterest(NativeSocket.Out);
        _socketMember.Loop.ScheduleTimer(_socketMember, _socketMember.Loop.Now + LingerMilliseconds);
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
            if (!_isStepRunning)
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

    /// <summary>Has the next step of the greeting done elsewhere: until it is, nothing here touches the stream.</summary>
    private void ScheduleHandshakeStep()
    {
        _isStepRunning = true;
        // That it has ended, which nobody can be kept from hearing, is told once and not again and again.
        _socket.SetInterest(NativeSocket.Edge);
        _scheduler.Schedule(_socketMember);
    }

    /// <summary>On the thread pool: everything that waits for what has arrived goes on in here.</summary>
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
        _ = _handshake.Exception; // Seen.
        if (!_isBroken)
            StartZeroByteRead();
        UpdateSocketInterest();
        NotifyMember(_isBroken ? NativeSocket.Error | NativeSocket.HangUp : 0);
    }

    /// <summary>Tells the member what it waits for and can have.</summary>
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
            // Also when there was nothing to tell: room for the last of what was sent is announced until nobody waits for it.
            UpdateSocketInterest();
    }

    /// <summary>What has been deciphered already is announced by no socket: it has a turn of its own.</summary>
    private void UpdateSocketInterest()
    {
        _socket.SetInterest(_stream.IsFlushed ? Interest : Interest | NativeSocket.Out);
        if (_isSliceScheduled || (Interest & NativeSocket.In) == 0 || !(_isBroken || _isEndOfStream || _readable.IsCompleted))
            return;
        _isSliceScheduled = true;
        _socketMember.Loop.ScheduleSlice(_socketMember);
    }

    /// <summary>What the loop calls.</summary>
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
