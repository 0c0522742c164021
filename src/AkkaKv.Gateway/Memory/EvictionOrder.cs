using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Memory;

/// <summary>A client that holds memory, as <see cref="EvictionOrder"/> sees it.</summary>
/// <param name="IsStalled">See <see cref="ClientState.IsStalled"/>.</param>
/// <param name="IsExempt">True after CLIENT NO-EVICT ON.</param>
/// <param name="Messages">The part of <paramref name="Bytes"/> that other clients may share.</param>
internal readonly record struct MemoryHolder<T>(T Client, long Bytes, bool IsStalled, bool IsExempt, IEnumerable<ClientMessage> Messages);

/// <summary>
/// The order in which clients are evicted: the largest first. Two exceptions keep clients from taking the memory of the others for good.
/// Stalled clients go first while they hold more than an eighth of the limit, or many small ones would prevent every large reply. Exempt
/// clients are spared only up to three quarters of the limit. Both rules count a shared message once.
/// </summary>
internal static class EvictionOrder
{
    public static IEnumerable<T> Of<T>(IEnumerable<MemoryHolder<T>> holders, long bytesMax)
    {
        var all = holders.OrderByDescending(static holder => holder.Bytes).ToList();
        var first = ExemptBeyondShare(bytesMax, all)
            .Concat(Beyond(bytesMax / 8, all.FindAll(static holder => holder is { IsStalled: true, IsExempt: false })));
        return first.Union(all.Where(static holder => !holder.IsExempt)).Select(static holder => holder.Client);
    }

    /// <summary>Returns only the stalled clients, the largest first. Exempt ones count only while all of them exceed their share.</summary>
    public static List<T> OfStalled<T>(IEnumerable<MemoryHolder<T>> holders, long bytesMax)
    {
        var all = holders.OrderByDescending(static holder => (holder.IsStalled, holder.Bytes)).ToList();
        var beyond = ExemptBeyondShare(bytesMax, all);
        return [.. from holder in all where holder.IsStalled && (!holder.IsExempt || beyond.Contains(holder)) select holder.Client];
    }

    private static List<MemoryHolder<T>> ExemptBeyondShare<T>(long bytesMax, List<MemoryHolder<T>> holders) =>
        Beyond(bytesMax / 4 * 3, holders.FindAll(static holder => holder.IsExempt));

    /// <summary>Returns the first holders, as many as must go for the rest to fit into a size.</summary>
    private static List<MemoryHolder<T>> Beyond<T>(long bytesMax, List<MemoryHolder<T>> holders)
    {
        if (holders.Sum(static holder => holder.Bytes) <= bytesMax)
            return []; // This saves the walk through their messages.

        var counted = new HashSet<ClientMessage>();
        var bytes = 0L;
        for (var i = holders.Count - 1; i >= 0; i--)
        {
            bytes += holders[i].Bytes - holders[i].Messages.Sum(message => counted.Add(message) ? 0L : message.Bytes);
            if (bytes > bytesMax)
                return holders[..(i + 1)];
        }

        return [];
    }
}
