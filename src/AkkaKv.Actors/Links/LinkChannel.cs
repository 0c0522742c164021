using System.Buffers.Binary;

namespace AkkaKv.Actors;

/// <summary>
/// Reads and writes the frames of a link. One task reads, and any number may write. A reply has the id of its request.
/// <code>frame: length u32 | id u32 | kind u8 | length bytes, little-endian</code>
/// </summary>
internal sealed class LinkChannel(Stream stream) : IDisposable
{
    /// <summary>The longest payload, which is that of a message within a shard. A longer frame ends the link.</summary>
    public const int PayloadBytesMax = StreamFormat.MessageBytesMax;

    private const int HeaderBytes = 9;

    /// <summary>This much of a payload is copied, so that a short frame takes one write.</summary>
    private const int CopiedBytesMax = 8 * 1024;

    private readonly SemaphoreSlim _writer = new(1);
    private readonly byte[] _header = new byte[HeaderBytes];
    private long _bytesReceived;

    public long BytesReceived => Volatile.Read(ref _bytesReceived);

    public bool IsWriting => _writer.CurrentCount == 0;

    /// <summary>Returns true for the exceptions with which a connection ends.</summary>
    public static bool IsDisconnect(Exception failure) => failure is IOException or ObjectDisposedException;

    /// <summary>Reads a header. <see cref="ReadPayloadAsync"/> must follow.</summary>
    /// <exception cref="IOException">The connection has ended, or the frame is too long.</exception>
    public async Task<(int Id, LinkFrameKind Kind, int Length)> ReadHeaderAsync()
    {
        await FillAsync(_header).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(_header);
        return length <= PayloadBytesMax
            ? (BinaryPrimitives.ReadInt32LittleEndian(_header.AsSpan(4)), (LinkFrameKind)_header[8], (int)length)
            : throw new IOException($"a frame of {length} bytes exceeds the limit of {PayloadBytesMax}");
    }

    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<byte[]> ReadPayloadAsync(int length)
    {
        var payload = GC.AllocateUninitializedArray<byte>(length);
        await FillAsync(payload).ConfigureAwait(false);
        return payload;
    }

    /// <summary>Writes a frame. A failure closes the channel, and is reported to its reader.</summary>
    public async Task WriteAsync(int id, LinkFrame frame)
    {
        var copied = Math.Min(frame.Payload.Length, CopiedBytesMax);
        var head = new byte[HeaderBytes + copied];
        BinaryPrimitives.WriteInt32LittleEndian(head, frame.Payload.Length);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(4), id);
        head[8] = (byte)frame.Kind;
        frame.Payload[..copied].CopyTo(head.AsMemory(HeaderBytes));

        await _writer.WaitAsync().ConfigureAwait(false);
        try
        {
            await stream.WriteAsync(head).ConfigureAwait(false);
            if (copied < frame.Payload.Length) await stream.WriteAsync(frame.Payload[copied..]).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            Dispose();
        }
        finally
        {
            _writer.Release();
        }
    }

    public void Dispose() => stream.Dispose();

    private async Task FillAsync(Memory<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var count = await stream.ReadAsync(buffer).ConfigureAwait(false);
            if (count == 0) throw new EndOfStreamException("the connection was closed");
            Interlocked.Add(ref _bytesReceived, count);
            buffer = buffer[count..];
        }
    }
}
