using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>The sink for an offline replay of a log, whose results no client waits for.</summary>
internal sealed class DiscardedResults : IResultSink
{
    public static DiscardedResults Instance { get; } = new();

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
    }
}
