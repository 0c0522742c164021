using AkkaKv.Polling;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// One client's part of the <see cref="SocketMemory"/>. It measures the socket after each step of traffic, so that short requests seldom
/// cost a system call, and paces the output while that memory is short. Used on the loop's thread, except where a member says otherwise.
/// </summary>
internal sealed class SocketCharge(SocketMemory memory)
{
    /// <summary>The least that a paced socket takes at once. The kernel charges whole pages, so less would save nothing.</summary>
    private const int PacedBytesMin = 4 * 1024;

    /// <summary>Null while the socket is not open, or cannot be measured.</summary>
    private PolledSocket? _socket;
    private PolledConnection? _connection;
    private long _unmeasuredBytes;

    /// <summary>What a paced socket may take before it must have sent everything.</summary>
    private int _creditBytes;

    /// <summary>True if the socket is writable only when it has sent everything.</summary>
    private bool _awaitsEmptySocket;

    /// <summary>The memory of the socket's buffers when it was last measured. Readable from any thread.</summary>
    public long Bytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The <see cref="ClientMemory"/> that closing the socket would free. Readable from any thread.</summary>
    public long ExcessBytes => Math.Min(Bytes, memory.ExcessBytes);

    /// <summary>True if the kernel holds output that it has not sent yet, and would keep after the socket is closed.</summary>
    public bool HasUnsent => _socket is { } socket && NativeSocket.HasUnsent(socket.Descriptor);

    public void Begin(PolledConnection connection)
    {
        if (connection.Socket is not { IsNative: true } socket)
            return;
        lock (memory.Lock)
        {
            (_connection, _socket) = (connection, socket);
            memory.AddSockets(1);
        }
    }

    /// <summary>Releases the charge. To be called before the socket is closed, because its descriptor may then be reused.</summary>
    public void End()
    {
        if (_socket is null)
            return;
        lock (memory.Lock)
        {
            (_connection, _socket) = (null, null);
            memory.AddSockets(-1);
        }

        memory.Measure(this);
    }

    /// <summary>Returns the bytes that may be sent now. After 0, the socket becomes writable when it has sent what it holds.</summary>
    public int GetSendableBytes()
    {
        var isPaced = memory.IsShort && _socket is not null;
        if (isPaced && _creditBytes > 0)
            return _creditBytes;

        var mustWait = isPaced && HasUnsent;
        if (mustWait != _awaitsEmptySocket)
            _socket!.LimitUnsent(mustWait ? 1 : NativeSocket.UnsentBytesMax);
        _awaitsEmptySocket = mustWait;
        _creditBytes = isPaced && !mustWait ? Math.Max(PacedBytesMin, memory.StepBytes) : 0;
        return isPaced ? _creditBytes : int.MaxValue;
    }

    public void OnSent(int bytes)
    {
        _creditBytes = Math.Max(0, _creditBytes - bytes);
        OnTraffic(bytes);
    }

    /// <summary>Counts bytes that were sent, or that were received while more were waiting.</summary>
    public void OnTraffic(int bytes)
    {
        _unmeasuredBytes += bytes;
        if (_unmeasuredBytes >= memory.StepBytes)
            Measure();
    }

    /// <summary>Measures the socket, unless it is known to be empty. Callable from any thread.</summary>
    public void Sweep()
    {
        if (Bytes > 0 || _unmeasuredBytes > 0 || (_connection?.Interest & NativeSocket.In) == 0)
            Measure();
    }

    /// <summary>Measures the socket. Callable from any thread.</summary>
    public void Measure()
    {
        if (_socket is not null)
            memory.Measure(this);
    }

    /// <summary>Updates and returns <see cref="Bytes"/>. Only the <see cref="SocketMemory"/> does that, under its lock.</summary>
    public long Remeasure()
    {
        _unmeasuredBytes = 0;
        return Bytes = _socket is null ? 0 : NativeSocket.MeasureBuffers(_socket.Descriptor) + _connection!.BufferedBytes;
    }
}
