using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling;

/// <summary>
/// A connection by TLS. It lives on the loop like its member, who is told of nothing before both sides know each other: only the steps of
/// that run elsewhere (<see cref="Greeter"/>). It has no limit of time for them; the member may dispose of it at any moment.
/// </summary>
public sealed class SecureConnection : Connection
{
    /// <summary>What one record of TLS can hold, and what is kept for a client that takes nothing.</summary>
    private const int PieceBytes = 16 * 1024;

    /// <summary>For what was sent before the connection was disposed of, in milliseconds.</summary>
    private const int LastPatience = 1000;

    private readonly Wire _wire;
    private readonly PolledSocket _socket;
    private readonly WireStream _stream;
    private readonly SslStream _secure;
    private readonly Greeter _greeter;
    private readonly Func<SslStream, Task> _greet;
    private Task? _greeting;

    /// <summary>Completes when there is something to receive, or never will be.</summary>
    private ValueTask<int> _arrival;
    private bool _isStepping;
    private bool _isOpen;
    private bool _isBroken;
    private bool _hasEnded;
    private bool _hasTurn;
    private bool _endsSending;
    private bool _isDisposed;

    private SecureConnection(LoopMember member, Socket socket, Greeter greeter, Func<SslStream, Task> greet, int interest, int first)
    {
        Member = member;
        Interest = interest;
        _wire = new Wire(this, member.Loop);
        _socket = new PolledSocket(_wire, socket, first);
        _stream = new WireStream(_socket);
        _secure = new SslStream(_stream);
        (_greeter, _greet) = (greeter, greet);
    }

    /// <summary>Who is told what it is ready for; another one on the same loop may take it over.</summary>
    public LoopMember Member { get; set; }

    /// <summary>Who the other side has proved to be; null before that, and of who need not.</summary>
    public X509Certificate2? Peer => _isOpen ? _secure.RemoteCertificate as X509Certificate2 : null;

    /// <summary>
    /// Why the two sides do not speak with each other: one does not trust the other, or speaks no TLS. Null while they may, and when the
    /// connection was refused or broke.
    /// </summary>
    public string? Problem => (_isOpen ? _greeting!.Exception?.GetBaseException() : null) switch
    {
        null or WireStream.ConnectionBrokenException => null,
        var problem => problem.Message,
    };

    /// <inheritdoc/>
    public override int Descriptor => _socket.Descriptor;

    /// <summary>Greets who has connected.</summary>
    /// <param name="member">Whom it serves.</param>
    /// <param name="socket">It is this one's from now on.</param>
    /// <param name="options">Say who this server is, and whom it wants to know. Asked for elsewhere: they may come from files.</param>
    /// <param name="greeter">Does the arithmetic.</param>
    /// <param name="interest">What the member waits for; bits of <see cref="LibC"/>.</param>
    public static SecureConnection Accept(
        LoopMember member, Socket socket, Func<SslServerAuthenticationOptions> options, Greeter greeter, int interest) =>
        new(member, socket, greeter, stream => stream.AuthenticateAsServerAsync(options()), interest, LibC.In);

    /// <summary>Greets somebody to whom the socket connects, or has connected.</summary>
    /// <inheritdoc cref="Accept"/>
    public static SecureConnection Connect(
        LoopMember member, Socket socket, Func<SslClientAuthenticationOptions> options, Greeter greeter, int interest) =>
        new(member, socket, greeter, stream => stream.AuthenticateAsClientAsync(options()), interest, LibC.Out);

    /// <inheritdoc/>
    public override int Receive(Span<byte> room)
    {
        if (_isBroken || _hasEnded)
            return _isBroken ? LibC.Broken : 0;
        if (_isOpen && !_arrival.IsCompleted)
            _stream.Continue();
        if (!_isOpen || !_arrival.IsCompleted)
            return LibC.WouldBlock;

        var piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            (var arrival, _arrival) = (_arrival, default);
            arrival.GetAwaiter().GetResult();
            var reading = _secure.ReadAsync(piece.AsMemory(0, Math.Min(room.Length, PieceBytes)));
            var received = reading.IsCompleted ? reading.Result : throw new InvalidOperationException("What is there must be waited for.");
            piece.AsSpan(0, received).CopyTo(room);
            _hasEnded = received == 0;
            if (!_hasEnded)
                AwaitArrival();
            return received;
        }
        catch (IOException)
        {
            _isBroken = true;
            return LibC.Broken;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    /// <inheritdoc/>
    public override int Send(ReadOnlySpan<byte> bytes)
    {
        if (_isBroken)
            return LibC.Broken;
        if (!_isOpen || !_stream.IsFlushed)
            return LibC.WouldBlock;

        var count = Math.Min(bytes.Length, PieceBytes);
        var piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            bytes[..count].CopyTo(piece);
            _secure.WriteAsync(piece.AsMemory(0, count)).AsTask().GetAwaiter().GetResult(); // It waits for nothing.
            return count;
        }
        catch (IOException)
        {
            _isBroken = true;
            return LibC.Broken;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    /// <inheritdoc/>
    public override void Watch(int interest)
    {
        Interest = interest;
        if (_isOpen)
            WatchWire();
    }

    /// <inheritdoc/>
    public override void EndSending()
    {
        _endsSending = true;
        try
        {
            if (_isOpen && !_isBroken)
                _secure.ShutdownAsync().GetAwaiter().GetResult();
        }
        catch (Exception)
        {
            _isBroken = true; // Here .NET lets failures of OpenSSL through as they are, of a type that nobody can name.
        }

        if (_stream.IsFlushed)
            _socket.EndSending();
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        if (_isStepping)
            return; // When the step is done.
        if (_isBroken || _stream.IsFlushed)
        {
            Close();
            return;
        }

        _socket.Watch(LibC.Out);
        _wire.Loop.CallAt(_wire, _wire.Loop.Now + LastPatience);
    }

    [SuppressMessage("Reliability", "CA2012", Justification = "Receive takes its result, once. A task would be garbage of each request.")]
    private void AwaitArrival() => _arrival = _secure.ReadAsync(Memory<byte>.Empty);

    private void Close()
    {
        _isBroken = true;
        _socket.Dispose();
        _secure.Dispose();
    }

    private void OnReady(int ready)
    {
        if ((ready & LibC.Out) != 0 && !_stream.IsFlushed)
            Flush();
        if (_isDisposed)
        {
            if (_isBroken || _stream.IsFlushed || (ready & (LibC.Error | LibC.HangUp)) != 0)
                Close();
            return;
        }

        if (!_isOpen)
        {
            if (!_isStepping)
                Step();
            return;
        }

        if ((ready & (LibC.In | LibC.Error | LibC.HangUp)) != 0)
            _stream.Continue();
        Tell(ready & ~(LibC.In | LibC.Out));
    }

    private void Flush()
    {
        _isBroken |= !_stream.TryFlush();
        if (_stream.IsFlushed && _endsSending)
            _socket.EndSending();
    }

    /// <summary>Has the next step of the greeting done elsewhere: until it is, nothing here touches the stream.</summary>
    private void Step()
    {
        _isStepping = true;
        _socket.Watch(LibC.Edge); // That it has ended, which nobody can be kept from hearing, is told once and not again and again.
        _greeter.Run(_wire);
    }

    /// <summary>On the thread pool: everything that waits for what has arrived goes on in here.</summary>
    private void TakeStep()
    {
        _stream.Continue();
        _greeting ??= _greet(_secure);
    }

    private void OnStepped()
    {
        _isStepping = false;
        if (_isDisposed)
        {
            Close();
            return;
        }

        if (!_greeting!.IsCompleted)
        {
            _socket.Watch(_stream.IsFlushed ? LibC.In : LibC.In | LibC.Out);
            return;
        }

        _isOpen = true;
        _isBroken = !_greeting.IsCompletedSuccessfully;
        _ = _greeting.Exception; // Seen.
        if (!_isBroken)
            AwaitArrival();
        WatchWire();
        Tell(_isBroken ? LibC.Error | LibC.HangUp : 0);
    }

    /// <summary>Tells the member what it waits for and can have.</summary>
    private void Tell(int ready)
    {
        if (_isBroken || _hasEnded || _arrival.IsCompleted)
            ready |= LibC.In;
        if (_isBroken || _stream.IsFlushed)
            ready |= LibC.Out;
        ready &= Interest | LibC.Error | LibC.HangUp;
        if (ready != 0)
            Member.OnReady(ready);
        if (!_isDisposed)
            WatchWire(); // Also when there was nothing to tell: room for the last of what was sent is announced until nobody waits for it.
    }

    /// <summary>What has been deciphered already is announced by no socket: it has a turn of its own.</summary>
    private void WatchWire()
    {
        _socket.Watch(_stream.IsFlushed ? Interest : Interest | LibC.Out);
        if (_hasTurn || (Interest & LibC.In) == 0 || !(_isBroken || _hasEnded || _arrival.IsCompleted))
            return;
        _hasTurn = true;
        _wire.Loop.CallAgain(_wire);
    }

    /// <summary>What the loop calls.</summary>
    private sealed class Wire(SecureConnection connection, EventLoop loop) : LoopMember(loop), IThreadPoolWorkItem
    {
        public override void OnReady(int ready) => connection.OnReady(ready);

        public override void OnSignals(int signals) => connection.OnStepped();

        public override void OnTurn()
        {
            connection._hasTurn = false;
            if (!connection._isDisposed)
                connection.Tell(0);
        }

        public override void OnTime()
        {
            if (!connection._isBroken)
                connection.Close();
        }

        public override void OnFailure(Exception failure) => connection.Member.OnFailure(failure);

        void IThreadPoolWorkItem.Execute()
        {
            try
            {
                connection.TakeStep();
            }
            catch (Exception failure)
            {
                connection._greeting = Task.FromException(failure);
            }

            Post(1);
        }
    }
}
