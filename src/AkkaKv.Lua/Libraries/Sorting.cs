namespace AkkaKv.Lua;

/// <summary>
/// Quicksort with a median-of-three pivot. The manual leaves the order of equal elements unspecified, but scripts can observe it, so the
/// comparisons and swaps are those of the reference implementation, and the order is the same as in Redis. Every comparison is charged, and
/// the comparison function may be inconsistent.
/// </summary>
internal static class Sorting
{
    private const string InvalidOrderError = "invalid order function for sorting";

    public static void Sort(ref LuaCall call, Span<LuaValue> values, in LuaValue comparer)
    {
        while (values.Length > 1)
        {
            var last = values.Length - 1;
            SwapIfOutOfOrder(ref call, comparer, ref values[0], ref values[last]);
            if (last == 1) return;
            var middle = last / 2;
            if (!SwapIfOutOfOrder(ref call, comparer, ref values[0], ref values[middle]))
                SwapIfOutOfOrder(ref call, comparer, ref values[middle], ref values[last]);
            if (last == 2) return;
            var pivot = Partition(ref call, comparer, values, middle);

            // Recurse into the smaller partition only, so that the depth never exceeds 32.
            var low = values[..pivot];
            var high = values[(pivot + 1)..];
            Sort(ref call, low.Length < high.Length ? low : high, comparer);
            values = low.Length < high.Length ? high : low;
        }
    }

    /// <summary>Swaps two elements if they are out of order. Returns true if it did.</summary>
    private static bool SwapIfOutOfOrder(ref LuaCall call, in LuaValue comparer, ref LuaValue first, ref LuaValue second)
    {
        if (!IsLess(ref call, comparer, second, first)) return false;
        (first, second) = (second, first);
        return true;
    }

    /// <summary>Partitions the elements around the middle one. The first and last elements must already be on the correct sides.</summary>
    /// <returns>The final index of the pivot.</returns>
    private static int Partition(ref LuaCall call, in LuaValue comparer, Span<LuaValue> values, int middle)
    {
        var last = values.Length - 1;
        var pivot = values[middle];
        (values[middle], values[last - 1]) = (values[last - 1], pivot);
        var (up, down) = (0, last - 1);
        while (true)
        {
            while (IsLess(ref call, comparer, values[++up], pivot))
            {
                if (up == last) throw new LuaException(InvalidOrderError);
            }

            while (IsLess(ref call, comparer, pivot, values[--down]))
            {
                if (down == 0) throw new LuaException(InvalidOrderError);
            }

            if (down < up) break;
            (values[up], values[down]) = (values[down], values[up]);
        }

        (values[last - 1], values[up]) = (values[up], values[last - 1]);
        return up;
    }

    private static bool IsLess(ref LuaCall call, in LuaValue comparer, in LuaValue left, in LuaValue right)
    {
        call.Work(1);
        if (!comparer.IsNil) return call.Call(comparer, left, right).IsTrue;
        if (left.IsNumber && right.IsNumber) return left.Number < right.Number;
        if (left.Object is LuaString leftText && right.Object is LuaString rightText)
        {
            call.Meter.ChargeScan(Math.Min(leftText.Length, rightText.Length));
            return leftText.CompareTo(rightText) < 0;
        }

        var handler = left.Type == right.Type ? call.Machine.OrderMetamethod(left, right, MetamethodNames.Less) : default;
        return handler.IsNil ? throw LuaMachine.OrderError(left, right) : call.Call(handler, left, right).IsTrue;
    }
}
