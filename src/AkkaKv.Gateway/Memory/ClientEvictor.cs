using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Memory;

/// <summary>Disconnects clients to free <see cref="ClientMemory"/>, in the <see cref="EvictionOrder"/>. Thread-safe.</summary>
/// <param name="time">The clock by which clients count as stalled.</param>
internal sealed class ClientEvictor(ClientMemory memory, ClientRegistry clients, TimeProvider time)
{
    /// <summary>A client that holds less than this fraction of an equal share is not evicted for it, because that frees nothing.</summary>
    private const int NegligibleShareDivisor = 16;

    /// <summary>All clients are examined at most once while their memory grows by this fraction of the limit.</summary>
    private const int StepDivisor = 64;

    private readonly Lock _lock = new();

    /// <summary>The memory that evicted clients are about to free.</summary>
    private long _evictedBytes;

    /// <summary>The memory that was left by the last eviction, if that ran out of clients; otherwise 0.</summary>
    private long _unevictableBytes;

    public long Now => time.GetMilliseconds();

    /// <summary>True while evicted clients still hold memory.</summary>
    public bool IsFreeing => Volatile.Read(ref _evictedBytes) > 0;

    private long RemainingBytes => memory.Bytes - Volatile.Read(ref _evictedBytes);

    private bool IsExceeded =>
        RemainingBytes is var bytes && memory.Limit is var limit
        && bytes > limit && bytes > Volatile.Read(ref _unevictableBytes) + (limit / StepDivisor);

    /// <summary>Evicts clients until the rest is within the limit. To be called after growth that had no reservation.</summary>
    public void EvictIfExceeded()
    {
        if (!IsExceeded)
            return;
        lock (_lock)
        {
            if (!IsExceeded)
                return;
            var limit = memory.Limit;
            var holders = FindHolders(static client => client.HeldBytes, limit / NegligibleShareDivisor / Math.Max(1, clients.Count));
            var isEnough = Evict(
                EvictionOrder.Of(holders, limit).Concat(FindSurplusConnections()), limit - (limit / StepDivisor),
                $"all clients together held more than {limit} bytes (see max-memory and max-command-memory)");
            Volatile.Write(ref _unevictableBytes, isEnough ? 0 : RemainingBytes);
        }
    }

    /// <summary>Evicts stalled clients until this many bytes can be reserved, or none is left.</summary>
    public void EvictStalledFor(long bytes)
    {
        lock (_lock)
        {
            var holders = FindHolders(static client => client.HeldBytes - client.Memory.KeptBytes, ClientMemory.ShortBytesMax);
            Evict(
                EvictionOrder.OfStalled(holders, memory.Limit), memory.ReservableBytes - bytes,
                "it stalled, and other clients waited for its memory (see max-memory and max-command-memory)");
        }
    }

    /// <summary>An evicted client may have freed less than expected, because it shared a message.</summary>
    public void Sweep()
    {
        Volatile.Write(ref _unevictableBytes, 0);
        EvictIfExceeded();
        if (!memory.HasRoomForConnection)
            EvictForConnections();
    }

    /// <summary>Removes the charge of a client that has ended.</summary>
    /// <param name="abandonedBytes">See <see cref="MemoryCharge.End"/>.</param>
    public void Remove(MemoryCharge charge, long abandonedBytes)
    {
        lock (_lock)
            Interlocked.Add(ref _evictedBytes, -charge.End(abandonedBytes));
    }

    /// <summary>What clients have kept under a higher limit, such as subscriptions, must not lock out new connections.</summary>
    private void EvictForConnections()
    {
        lock (_lock)
        {
            var holders = FindHolders(static client => client.Memory.KeptBytes + client.Memory.SubmittedBytes, ClientMemory.ShortBytesMax);
            var bytes = holders.Sum(static holder => holder.Bytes);
            var limit = memory.KeptBytesMax;
            if (bytes <= limit)
                return;
            Evict(
                EvictionOrder.Of(holders, limit), RemainingBytes - (bytes - limit),
                $"subscriptions, blocked keys and tracked prefixes took more than {limit} bytes (see max-memory and max-command-memory)");
        }
    }

    /// <summary>Returns true if the remaining memory has fallen to the target.</summary>
    private bool Evict(IEnumerable<ClientState> victims, long targetBytes, string reason)
    {
        foreach (var victim in victims.TakeWhile(_ => RemainingBytes > targetBytes))
        {
            Interlocked.Add(ref _evictedBytes, victim.Memory.MarkEvicted(victim.Connection.Status.BorrowedBytes));
            victim.Evict(reason);
        }

        return RemainingBytes <= targetBytes;
    }

    /// <summary>The replica holds a submitted write whether or not its client is connected, so that memory is left out.</summary>
    private List<MemoryHolder<ClientState>> FindHolders(Func<ClientState, long> bytesOf, long bytesMin)
    {
        var now = Now;
        var holders = new List<MemoryHolder<ClientState>>();
        foreach (var client in clients.All)
        {
            if (bytesOf(client) - client.Memory.SubmittedBytes is var bytes && bytes >= Math.Max(1, bytesMin) && !client.Memory.IsEvicted)
                holders.Add(new(client, bytes, client.IsStalled(now), client.NoEvict, client.HeldMessages()));
        }

        return holders;
    }

    /// <summary>Lists the connections that no longer fit because the data has grown, those that have been idle the longest first.</summary>
    private IEnumerable<ClientState> FindSurplusConnections()
    {
        var evictable = clients.All.Where(static client => !client.Memory.IsEvicted && !client.NoEvict);
        foreach (var client in memory.HasRoomForConnection ? [] : evictable.OrderByDescending(static client => client.IdleSeconds).ToList())
        {
            if (memory.KeptBytes - Volatile.Read(ref _evictedBytes) < memory.ReservableBytes)
                yield break;
            yield return client;
        }
    }
}
