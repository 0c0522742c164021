using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Search;

/// <summary>The memory of the partial results that all queries of this server have received from shards. Thread-safe.</summary>
internal sealed class PartMemory(ClientMemory memory, long commandBytesMax)
{
    private long _bytes;

    /// <summary>The limit of all parts together. Merging them needs as much again.</summary>
    public long BytesMax => Math.Min(commandBytesMax, memory.ReservableBytes / 2);

    /// <summary>Admits the queries whose parts did not fit, one at a time. A permit lasts for one round and the merge.</summary>
    public ConcurrencyLimiter LargeQueries { get; } = new(1);

    /// <summary>Records a change, positive or negative, and returns the memory of all parts.</summary>
    public long Add(long change)
    {
        memory.Keep(change);
        return Interlocked.Add(ref _bytes, change);
    }

    /// <summary>Returns the error for a query whose own parts exceed <see cref="BytesMax"/>.</summary>
    public string TooLargeError(long bytes) => bytes > commandBytesMax ? LargeCommandBudget.MemoryError : memory.Error;
}
