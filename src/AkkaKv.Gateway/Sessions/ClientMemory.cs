using AkkaKv.Core;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The memory that a server holds for all clients: unsent replies and messages, unprocessed input, queued transaction commands and
/// subscriptions. No deadline frees it, so clients are evicted when it exceeds <see cref="GatewaySettings.OutputBytesMax"/>. Thread-safe.
/// </summary>
/// <param name="clients">The clients that may be evicted.</param>
/// <param name="bytesMax">The configured limit.</param>
/// <param name="currentLimit">Returns the limit in effect. A full heap lowers it, but never below the size of an ordinary reply.</param>
/// <param name="time">The clock by which clients count as stalled.</param>
internal sealed class ClientMemory(ClientRegistry clients, long bytesMax, Func<long> currentLimit, TimeProvider time)
{
    /// <summary>A client whose input is below this fraction of the limit is always read ahead, whatever the others hold.</summary>
    private const int SmallInputDivisor = 16;

    /// <summary>A client that holds less than this fraction of an equal share is never evicted, because that would free nothing.</summary>
    private const int NegligibleShareDivisor = 16;

    private readonly Lock _evictionLock = new();
    private long _bytes;

    /// <summary>The part of <see cref="_bytes"/> that evicted clients are about to free.</summary>
    private long _evictedBytes;

    public long Bytes => Volatile.Read(ref _bytes);

    private long Limit => currentLimit();

    /// <summary>The first comparison spares the usual case the cost of <see cref="Limit"/>.</summary>
    private bool IsShort =>
        Bytes - Volatile.Read(ref _evictedBytes) is var kept && kept > Math.Min(bytesMax, Limits.OrdinaryMemoryBytesMax) && kept > Limit;

    /// <summary>Returns true if more of a client's input may be buffered. Half of the limit is left for replies.</summary>
    public bool HasRoomForInput(long inputBytes) => inputBytes < bytesMax / SmallInputDivisor || Bytes < Limit / 2;

    /// <summary>Records a change, positive or negative. After growth, call <see cref="EvictIfShort"/>.</summary>
    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Removes the charge of a client that has ended.</summary>
    public void Remove(MemoryCharge charge)
    {
        lock (_evictionLock)
        {
            Add(-charge.Bytes);
            Interlocked.Add(ref _evictedBytes, -charge.End());
        }
    }

    /// <summary>Evicts clients until the rest is within the limit.</summary>
    public void EvictIfShort()
    {
        if (!IsShort)
            return;
        lock (_evictionLock)
        {
            if (!IsShort)
                return;
            foreach (var victim in EvictionOrder.Of(FindHolders(), Limit))
            {
                Interlocked.Add(ref _evictedBytes, victim.Memory.MarkEvicted(victim.Connection.Status.BorrowedBytes));
                victim.Evict($"all clients together held more than {Limit} bytes (see max-command-memory)");
                if (!IsShort)
                    return;
            }
        }
    }

    private List<MemoryHolder<ClientState>> FindHolders()
    {
        var (now, bytesMin) = (time.GetMilliseconds(), bytesMax / NegligibleShareDivisor / Math.Max(1, clients.Count));
        var holders = new List<MemoryHolder<ClientState>>();
        foreach (var client in clients.All)
        {
            if (client.HeldBytes is var bytes && bytes > bytesMin && !client.Memory.IsEvicted)
                holders.Add(new(client, bytes, client.IsStalled(now), client.NoEvict, client.HeldMessages()));
        }

        return holders;
    }
}
