namespace AkkaKv.Gateway.Sessions;

/// <summary>A client that holds memory, as <see cref="EvictionOrder"/> sees it.</summary>
/// <param name="IsStalled">See <see cref="ClientState.IsStalled"/>.</param>
/// <param name="IsExempt">True after CLIENT NO-EVICT ON.</param>
internal readonly record struct MemoryHolder<T>(T Client, long Bytes, bool IsStalled, bool IsExempt);

/// <summary>
/// The order in which clients are evicted: the largest first. Two exceptions keep clients from taking the memory of the others for good.
/// Stalled clients go first while they hold more than an eighth of the limit, or many small ones would prevent every large reply. Exempt
/// clients are spared only up to three quarters of the limit.
/// </summary>
internal static class EvictionOrder
{
    public static IEnumerable<T> Of<T>(IEnumerable<MemoryHolder<T>> holders, long bytesMax)
    {
        var all = holders.OrderByDescending(static holder => holder.Bytes).ToList();
        var first = Beyond(bytesMax / 4 * 3, all.FindAll(static holder => holder.IsExempt))
            .Concat(Beyond(bytesMax / 8, all.FindAll(static holder => holder is { IsStalled: true, IsExempt: false })));
        return first.Union(all.Where(static holder => !holder.IsExempt)).Select(static holder => holder.Client);
    }

    /// <summary>Returns the first holders, as many as must go for the rest to fit into a size.</summary>
    private static IEnumerable<MemoryHolder<T>> Beyond<T>(long bytesMax, List<MemoryHolder<T>> holders)
    {
        var bytes = holders.Sum(static holder => holder.Bytes);
        for (var i = 0; bytes > bytesMax; i++)
        {
            yield return holders[i];
            bytes -= holders[i].Bytes;
        }
    }
}
