using AkkaKv.Core;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// The account of the memory that the kernel holds for clients' sockets, which cgroup v2 charges to the container. All sockets share an
/// <see cref="Allowance"/> outside the heap, and what they hold beyond it counts as <see cref="ClientMemory"/>. Thread-safe.
/// </summary>
/// <remarks>The kernel reports no changes, so each <see cref="SocketCharge"/> has what was last measured.</remarks>
internal sealed class SocketMemory(ClientMemory memory, long allowance)
{
    /// <summary>The kernel's objects for an idle connection: the socket, its inode and file, and its entry in the poller.</summary>
    public const int ObjectBytes = 4 * 1024;

    /// <summary>The sockets that held memory when they were last measured.</summary>
    private readonly HashSet<SocketCharge> _holders = [];

    private int _sockets;

    /// <summary>The size of the buffers at which all holders are measured again.</summary>
    private long _remeasureAt;

    /// <summary>The part of the objects that counts as kept <see cref="ClientMemory"/>.</summary>
    private long _excessObjectBytes;

    /// <summary>Guards the account. It also keeps a socket from being closed while another thread measures it.</summary>
    public Lock Lock { get; } = new();

    public long Allowance => allowance;

    public long Bytes => BufferBytes + ((long)_sockets * ObjectBytes);

    public long BufferBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The part of <see cref="BufferBytes"/> that counts as <see cref="ClientMemory"/>.</summary>
    public long ExcessBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The bytes that a socket may move before it is measured again: its equal part of <see cref="UnmeasuredBytesMax"/>.</summary>
    public int StepBytes { get; private set; }

    /// <summary>True if output waits in the heap, where subscribers share it, until the kernel can send it at once.</summary>
    public bool IsShort => BufferBytes > allowance / 2;

    /// <summary>The part of the allowance that is kept for what sockets have moved since they were measured.</summary>
    private long UnmeasuredBytesMax => allowance / 4;

    /// <summary>Returns the allowance beside a heap. A container has room for it between the heap's limit and its own.</summary>
    public static long AllowanceBeside(HeapTable heap) => (8L << 20) + (heap.HeapBytes / 64);

    /// <summary>Counts sockets that have been opened or, if negative, closed. The caller holds the <see cref="Lock"/>.</summary>
    public void AddSockets(int count)
    {
        _sockets += count;
        StepBytes = (int)Math.Min(int.MaxValue, UnmeasuredBytesMax / Math.Max(1, _sockets));
        ChargeExcess();
    }

    /// <summary>Records the measurement of a socket, and evicts clients if its growth exceeds their limit.</summary>
    public void Measure(SocketCharge socket)
    {
        bool hasGrown;
        lock (Lock)
        {
            var excess = ExcessBytes;
            Record(socket);

            // Most buffers drain within a round trip. Their last size must not slow down or evict anybody.
            var remeasures = IsShort && BufferBytes > _remeasureAt;
            foreach (var holder in remeasures ? _holders.ToArray() : [])
                Record(holder);
            _remeasureAt = Math.Min(remeasures ? long.MaxValue : _remeasureAt, BufferBytes + (allowance / 8));
            ChargeExcess();
            hasGrown = ExcessBytes > excess;
        }

        if (hasGrown)
            memory.Evictor.EvictIfExceeded();
    }

    private void Record(SocketCharge socket)
    {
        var before = socket.Bytes;
        var after = socket.Remeasure();
        if (after == before)
            return;
        BufferBytes += after - before;
        if (after == 0)
            _holders.Remove(socket);
        else
            _holders.Add(socket);
    }

    /// <summary>The objects use the allowance first, because they stay for as long as their connections.</summary>
    private void ChargeExcess()
    {
        var freeBytes = allowance - UnmeasuredBytesMax - ((long)_sockets * ObjectBytes);
        var (objects, buffers) = (_excessObjectBytes, ExcessBytes);
        _excessObjectBytes = Math.Max(0, -freeBytes);
        ExcessBytes = Math.Max(0, BufferBytes - Math.Max(0, freeBytes));
        memory.Keep(_excessObjectBytes - objects);
        if (ExcessBytes != buffers)
            memory.ChangeBuffers(buffers, ExcessBytes);
    }
}
