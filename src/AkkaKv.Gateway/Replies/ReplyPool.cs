using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Replies;

/// <summary>
/// The reply writers of one loop, used only on its thread. A client holds a writer only while it has replies, so idle connections need no
/// buffer and busy ones reuse memory that is still in the CPU cache.
/// </summary>
internal sealed class ReplyPool : IDisposable
{
    private readonly Stack<ReplyWriter> _writers = new();

    public ReplyWriter Take() => _writers.TryPop(out var writer) ? writer : new ReplyWriter { IsChunked = true };

    /// <summary>Returns an empty writer to the pool.</summary>
    public void Return(ReplyWriter writer)
    {
        Invariant.Holds(writer.Length == 0); // A client must never receive another client's reply.
        _writers.Push(writer);
    }

    public void Dispose()
    {
        foreach (var writer in _writers)
            writer.Dispose();
        _writers.Clear();
    }
}
