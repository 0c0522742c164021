using AkkaKv.Resp;

namespace AkkaKv.Gateway.Pipelining;

/// <summary>
/// Replies that were set aside, so that a client's next commands can run before it reads. Short output is packed into blocks, and so takes
/// little more memory than its length. Used only on the loop's thread; any thread may read the sizes.
/// </summary>
internal sealed class ReplyBacklog : IDisposable
{
    /// <summary>Longer output stays in its writer, because a copy would double its memory for a moment.</summary>
    public const int CopiedBytesMax = 1024 * 1024;

    private const int BlockBytes = 16 * 1024;

    private readonly Queue<ReplyWriter> _writers = new();

    /// <summary>The last writer, if it is a block to which more can be copied.</summary>
    private ReplyWriter? _block;

    /// <summary>The length of all writers.</summary>
    public long Bytes { get; private set; }

    public long MemoryBytes { get; private set; }

    /// <summary>The writer with the oldest replies; null if the backlog is empty.</summary>
    public ReplyWriter? First => _writers.TryPeek(out var writer) ? writer : null;

    /// <summary>Appends a writer, which then belongs to the backlog.</summary>
    public void Add(ReplyWriter writer)
    {
        _writers.Enqueue(writer);
        _block = null;
        Bytes += writer.Length;
        MemoryBytes += writer.MemoryBytes;
    }

    /// <summary>Appends a copy of a writer's output from an offset on.</summary>
    public void Copy(ReplyWriter output, int offset)
    {
        while (offset < output.Length)
        {
            if (_block is null or { Length: BlockBytes })
            {
                var block = new ReplyWriter(BlockBytes);
                Add(block);
                _block = block;
            }

            var chunk = output.From(offset).Span;
            var count = Math.Min(chunk.Length, BlockBytes - _block.Length);
            _block.Raw(chunk[..count]);
            Bytes += count;
            offset += count;
        }
    }

    /// <summary>Frees the <see cref="First"/> writer.</summary>
    public void RemoveFirst()
    {
        var writer = _writers.Dequeue();
        if (writer == _block)
            _block = null;
        Bytes -= writer.Length;
        MemoryBytes -= writer.MemoryBytes;
        writer.Dispose();
    }

    public void Dispose()
    {
        while (_writers.Count > 0)
            RemoveFirst();
    }
}
