using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// The account of all memory that a server holds for its clients: <see cref="HeapShare.Clients"/>. Work that can wait, such as receiving a
/// long request or building a long reply, waits for a reservation (<see cref="ReservationQueue"/>), and what can never fit gets
/// <see cref="Error"/>. If the rest still exceeds the limit, the clients that hold most are evicted (<see cref="ClientEvictor"/>).
/// </summary>
/// <remarks>
/// Memory is of two kinds. Buffers are freed when their command ends or their client reads, so it pays to wait for them. What is kept,
/// such as connections, subscriptions and tables, may stay for any time. Thread-safe.
/// </remarks>
internal sealed class ClientMemory
{
    /// <summary>A request or reply of up to this size never waits and is never refused, so that short commands always work.</summary>
    public const int ShortBytesMax = 4 * 1024;

    /// <summary>Up to this size, work need not wait behind longer work, see <see cref="HasRoomForSmallWork"/>.</summary>
    public const int SmallWorkBytesMax = 256 * 1024;

    /// <summary>The buffers of a client that does small work stay within this size.</summary>
    private const int SmallBuffersBytesMax = 2 * SmallWorkBytesMax;

    private readonly HeapTable _heap;
    private readonly long _bytesMax;
    private long _bufferBytes;
    private long _keptBytes;

    /// <summary>The part of <see cref="_bufferBytes"/> whose owners each have more than <see cref="SmallBuffersBytesMax"/>.</summary>
    private long _largeBufferBytes;

    public ClientMemory(GatewaySettings settings, ClientRegistry clients)
    {
        _heap = settings.Heap;
        _bytesMax = settings.ClientBytesMax;
        Evictor = new ClientEvictor(this, clients, settings.Time);
        Reservations = new ReservationQueue(this);
        Sockets = new SocketMemory(this, SocketMemory.AllowanceBeside(_heap));
    }

    public ClientEvictor Evictor { get; }

    public ReservationQueue Reservations { get; }

    public SocketMemory Sockets { get; }

    public long Bytes => BufferBytes + KeptBytes;

    public long BufferBytes => Volatile.Read(ref _bufferBytes);

    public long KeptBytes => Volatile.Read(ref _keptBytes);

    /// <summary>The size above which clients are evicted. It falls as the data grows.</summary>
    public long Limit => Math.Min(_bytesMax, _heap.LimitOf(HeapShare.Clients));

    /// <summary>The size up to which memory is reserved. The last eighth of the limit is left to what cannot wait.</summary>
    public long ReservableBytes => Limit / 8 * 7;

    /// <summary>The size up to which subscriptions, blocked keys and tables grow. The rest is left to connections and buffers.</summary>
    public long KeptBytesMax => Limit / 4 * 3;

    /// <summary>The memory that can be reserved now.</summary>
    public long FreeBytes => Math.Max(0, ReservableBytes - Bytes);

    /// <summary>True if clients wait, or buffers take more than is free. Pipelines then advance in small steps.</summary>
    public bool IsShort => Reservations.HasWaiting || BufferBytes > FreeBytes;

    /// <summary>True if one more connection fits. Connections have more room than subscriptions, which must not lock them out.</summary>
    public bool HasRoomForConnection => KeptBytes < ReservableBytes;

    public string Error =>
        $"OOM the command does not fit into the {Limit} bytes that this server has for its clients (see max-memory and "
        + "max-command-memory); it was not executed";

    /// <summary>Small work has a sixteenth of the limit to itself, so that it does not wait behind long transfers.</summary>
    public bool HasRoomForSmallWork => !IsShort || BufferBytes - Volatile.Read(ref _largeBufferBytes) <= Limit / 16;

    public bool IsSmallAndFits(long bytes) => bytes <= SmallWorkBytesMax && HasRoomForSmallWork;

    /// <summary>Records that the buffers of one owner have changed their size.</summary>
    public void ChangeBuffers(long before, long after)
    {
        if (Math.Max(before, after) > SmallBuffersBytesMax)
            Interlocked.Add(ref _largeBufferBytes, LargePartOf(after) - LargePartOf(before));
        Change(ref _bufferBytes, after - before);
        if (after > Math.Max(before, SmallBuffersBytesMax))
            _heap.CollectGarbage();

        static long LargePartOf(long bytes) => bytes > SmallBuffersBytesMax ? bytes : 0;
    }

    /// <summary>Records a change of the kept memory, positive or negative.</summary>
    public void Keep(long bytes) => Change(ref _keptBytes, bytes);

    /// <summary>Adds to the kept memory, unless that would exceed <see cref="KeptBytesMax"/>.</summary>
    public bool TryKeep(long bytes)
    {
        if (Interlocked.Add(ref _keptBytes, bytes) <= KeptBytesMax)
            return true;
        Keep(-bytes);
        return false;
    }

    /// <summary>Handles the changes that no allocation reports: a lower limit, and clients that have stalled.</summary>
    public void Sweep()
    {
        _heap.Report(HeapShare.Clients, Bytes);
        Evictor.Sweep();
        Reservations.Sweep();
    }

    private void Change(ref long counter, long bytes)
    {
        if (bytes == 0)
            return;
        Interlocked.Add(ref counter, bytes);

        // The table gets the sum and not the change, because it outlives a gateway that is restarted.
        _heap.Report(HeapShare.Clients, Bytes);
        if (bytes < 0)
            Reservations.WakeNext();
    }
}
