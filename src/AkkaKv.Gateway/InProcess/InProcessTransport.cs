using System.Threading.Channels;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.InProcess;

/// <summary>
/// Stands in for the socket of a client in the server's own process. The event loop sees a <see cref="PolledConnection"/>. The client,
/// on any thread, calls <see cref="Submit"/> for one request at a time and reads <see cref="Replies"/>.
/// </summary>
internal sealed class InProcessTransport : PolledConnection
{
    private readonly Lock _lock = new();
    private readonly Channel<byte[]> _replies = Channel.CreateUnbounded<byte[]>(new() { SingleReader = true, SingleWriter = true });
    private volatile ReadinessNotifier? _notifier;
    private ReadOnlyMemory<byte> _request;
    private bool _isClosed;

    /// <summary>The server's output, in chunks. It ends when the server closes the connection.</summary>
    public ChannelReader<byte[]> Replies => _replies.Reader;

    /// <summary>False while the server has not read all of the last request, and so cannot have executed it.</summary>
    public bool IsRequestReceived
    {
        get
        {
            lock (_lock)
                return _request.IsEmpty;
        }
    }

    public override int Descriptor => -1;

    private int ReadyEvents
    {
        get
        {
            lock (_lock)
            {
                var input = _isClosed ? NativeSocket.In | NativeSocket.PeerClosed : _request.IsEmpty ? 0 : NativeSocket.In;
                return Interest & (input | NativeSocket.Out);
            }
        }
    }

    /// <summary>Hands a request to the server. The bytes must not change afterwards.</summary>
    public void Submit(ReadOnlyMemory<byte> request)
    {
        lock (_lock)
            _request = request;
        _notifier?.Notify();
    }

    /// <summary>Ends the server's input. A request that it has not read yet is never executed.</summary>
    public void Close()
    {
        lock (_lock)
            _isClosed = true;
        _notifier?.Notify();
    }

    /// <summary>Starts to report readiness to the member that owns the connection. Runs on the loop's thread.</summary>
    public PolledConnection Attach(LoopMember owner)
    {
        _notifier = new ReadinessNotifier(this, owner);
        SetInterest(NativeSocket.In);
        return this;
    }

    public override int Receive(Span<byte> buffer)
    {
        lock (_lock)
        {
            if (_isClosed || _request.IsEmpty)
                return _isClosed ? 0 : NativeSocket.WouldBlock;
            var count = Math.Min(buffer.Length, _request.Length);
            _request.Span[..count].CopyTo(buffer);
            _request = count == _request.Length ? default : _request[count..];
            return count;
        }
    }

    public override int Send(ReadOnlySpan<byte> bytes) => _replies.Writer.TryWrite(bytes.ToArray()) ? bytes.Length : NativeSocket.Broken;

    public override void SetInterest(int interest)
    {
        Interest = interest;
        NotifyIfReady();
    }

    public override void ShutdownSend()
    {
        Close();
        _replies.Writer.TryComplete();
    }

    public override void Dispose()
    {
        Interest = 0;
        ShutdownSend();
    }

    private void NotifyIfReady()
    {
        if (ReadyEvents != 0)
            _notifier!.Notify();
    }

    /// <summary>Does what the poller does for a socket: calls the owner once per round for as long as the connection is ready.</summary>
    private sealed class ReadinessNotifier(InProcessTransport transport, LoopMember owner) : LoopMember(owner.Loop)
    {
        public void Notify() => Post(1);

        public override void OnSignals(int signals)
        {
            if (transport.ReadyEvents is not 0 and var ready)
                owner.OnReady(ready);
            transport.NotifyIfReady();
        }

        public override void OnFailure(Exception failure) => owner.OnFailure(failure);
    }
}
