using System.Buffers;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// Input that was taken from a connection before its session can use it. It lies in blocks, so however much it becomes, nothing is copied
/// to make room. For the loop's thread.
/// </summary>
internal sealed class Backlog : IDisposable
{
    private const int BlockBytes = 16 * 1024;

    private readonly Queue<byte[]> _blocks = new();
    private byte[] _last = [];

    /// <summary>Where it begins in the first block.</summary>
    private int _start;

    /// <summary>How much there is. Readable from any thread.</summary>
    public int Bytes { get; private set; }

    /// <summary>Takes up to a block of what has arrived.</summary>
    /// <returns>As <see cref="Connection.Receive"/>.</returns>
    public int Fill(Connection connection)
    {
        var end = _start + Bytes;
        if (end == _blocks.Count * BlockBytes)
            _blocks.Enqueue(_last = ArrayPool<byte>.Shared.Rent(BlockBytes));
        var received = connection.Receive(_last.AsSpan((end % BlockBytes)..BlockBytes));
        Bytes += Math.Max(0, received);
        return received;
    }

    /// <summary>Moves the oldest bytes to where there is room.</summary>
    /// <returns>How many.</returns>
    public int Take(Span<byte> room)
    {
        var taken = 0;
        while (Bytes > 0 && taken < room.Length)
        {
            var count = Math.Min(Math.Min(Bytes, BlockBytes - _start), room.Length - taken);
            _blocks.Peek().AsSpan(_start, count).CopyTo(room[taken..]);
            (taken, _start, Bytes) = (taken + count, (_start + count) % BlockBytes, Bytes - count);
            if (_start == 0)
                ArrayPool<byte>.Shared.Return(_blocks.Dequeue());
        }

        if (Bytes == 0)
            Dispose();
        return taken;
    }

    /// <summary>Forgets everything, and gives its memory back. It may be used again.</summary>
    public void Dispose()
    {
        while (_blocks.TryDequeue(out var block))
            ArrayPool<byte>.Shared.Return(block);
        (_last, _start, Bytes) = ([], 0, 0);
    }
}
