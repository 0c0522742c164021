using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Replies;

/// <summary>
/// The reply writers of one loop, used only on its thread. A client holds a writer only while it has replies, so idle connections need no
/// buffer and busy ones reuse memory that is still in the CPU cache.
/// </summary>
internal sealed class ReplyPool : IDisposable
{
    /// <summary>Small, because thousands of clients may each hold a writer while they wait for the replica.</summary>
    private const int InitialBytes = 512;

    /// <summary>The most memory of the writers that wait here, which belongs to no client.</summary>
    private const int RetainedBytesMax = 512 * 1024;

    private readonly Stack<ReplyWriter> _writers = new();
    private long _bytes;

    public ReplyWriter Take()
    {
        if (!_writers.TryPop(out var writer))
            return new ReplyWriter(InitialBytes) { IsChunked = true };
        _bytes -= writer.MemoryBytes;
        return writer;
    }

    /// <summary>Returns an empty writer to the pool.</summary>
    public void Return(ReplyWriter writer)
    {
        Invariant.Holds(writer.Length == 0); // A client must never receive another client's reply.
        writer.Clear();
        if (_bytes >= RetainedBytesMax)
        {
            writer.Dispose();
            return;
        }

        _bytes += writer.MemoryBytes;
        _writers.Push(writer);
    }

    public void Dispose()
    {
        foreach (var writer in _writers)
            writer.Dispose();
        _writers.Clear();
    }
}
