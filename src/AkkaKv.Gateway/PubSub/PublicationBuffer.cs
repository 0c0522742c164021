using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Gateway.PubSub;

/// <summary>Encodes publications as <see cref="Publications"/> describes, and divides them into batches. Not thread-safe.</summary>
internal sealed class PublicationBuffer
{
    /// <summary>The size of a batch, unless it consists of one larger message.</summary>
    private const int BatchBytesMax = 1024 * 1024;
    private const int CopiedBytesMax = 16 * 1024;

    private readonly Queue<ReadOnlyMemory<byte>> _full = new();
    private ArrayBufferWriter<byte> _pending = new();

    /// <summary>The bytes that have not been taken.</summary>
    public long Bytes { get; private set; }

    /// <summary><see cref="Bytes"/> in coarse steps, so that a short message does not change the shared account.</summary>
    public long ChargedBytes => Bytes / CopiedBytesMax * CopiedBytesMax;

    /// <summary>Appends a publication, and returns its size.</summary>
    public int Add(PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        var bytes = 1 + sizeof(int) + channel.Length + sizeof(int) + content.Length;
        if (_pending.WrittenCount > 0 && _pending.WrittenCount + bytes > BatchBytesMax)
            _full.Enqueue(TakePending());
        _pending.GetSpan(bytes)[0] = (byte)kind; // Reserves the full size, so large content is copied once.
        _pending.Advance(1);
        Write(channel);
        Write(content);
        Bytes += bytes;
        return bytes;
    }

    /// <summary>Removes the oldest batch.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var batch = _full.Count > 0 ? _full.Dequeue() : TakePending();
        Bytes -= batch.Length;
        return batch;
    }

    private void Write(ReadOnlySpan<byte> block)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_pending.GetSpan(sizeof(int)), block.Length);
        _pending.Advance(sizeof(int));
        _pending.Write(block);
    }

    private ReadOnlyMemory<byte> TakePending()
    {
        var isLarge = _pending.WrittenCount > CopiedBytesMax;
        var bytes = isLarge ? _pending.WrittenMemory : _pending.WrittenSpan.ToArray();
        if (isLarge)
            _pending = new ArrayBufferWriter<byte>();
        else
            _pending.ResetWrittenCount();
        return bytes;
    }
}
