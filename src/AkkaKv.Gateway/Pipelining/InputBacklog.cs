using System.Buffers;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Pipelining;

/// <summary>
/// Input that was read from a connection before it can be processed. The input is stored in fixed-size blocks, so growth never
/// copies it. Used only on the loop's thread.
/// </summary>
internal sealed class InputBacklog : IDisposable
{
    private const int BlockBytes = 16 * 1024;

    private readonly Queue<byte[]> _blocks = new();
    private byte[] _last = [];

    /// <summary>The offset of the first unread byte in the first block.</summary>
    private int _start;

    /// <summary>The number of unread bytes. Readable from any thread.</summary>
    public int Bytes { get; private set; }

    /// <summary>The memory of the blocks that hold unread bytes.</summary>
    public int MemoryBytes => _blocks.Count * BlockBytes;

    /// <summary>Receives up to one block from the connection.</summary>
    /// <returns>The result of <see cref="PolledConnection.Receive"/>.</returns>
    public int Fill(PolledConnection connection)
    {
        var end = _start + Bytes;
        if (end == _blocks.Count * BlockBytes)
            _blocks.Enqueue(_last = ArrayPool<byte>.Shared.Rent(BlockBytes));
        var received = connection.Receive(_last.AsSpan((end % BlockBytes)..BlockBytes));
        Bytes += Math.Max(0, received);
        if (Bytes == 0)
            Dispose();
        return received;
    }

    /// <summary>Moves the oldest bytes into a buffer.</summary>
    /// <returns>The number of bytes moved.</returns>
    public int Take(Span<byte> destination)
    {
        var taken = 0;
        while (Bytes > 0 && taken < destination.Length)
        {
            var count = Math.Min(Math.Min(Bytes, BlockBytes - _start), destination.Length - taken);
            _blocks.Peek().AsSpan(_start, count).CopyTo(destination[taken..]);
            taken += count;
            _start = (_start + count) % BlockBytes;
            Bytes -= count;
            if (_start == 0)
                ArrayPool<byte>.Shared.Return(_blocks.Dequeue());
        }

        if (Bytes == 0)
            Dispose();
        return taken;
    }

    /// <summary>Discards the content and returns the blocks to the pool. The backlog remains usable.</summary>
    public void Dispose()
    {
        while (_blocks.TryDequeue(out var block))
            ArrayPool<byte>.Shared.Return(block);
        _blocks.TrimExcess();
        _last = [];
        _start = 0;
        Bytes = 0;
    }
}
