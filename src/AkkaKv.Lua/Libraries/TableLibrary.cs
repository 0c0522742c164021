namespace AkkaKv.Lua;

internal static class TableLibrary
{
    public static LuaTable Create() => Library.Of(
        "table", ("concat", Concat), ("foreach", ForEach), ("foreachi", ForEachIndex), ("getn", Count), ("insert", Insert),
        ("maxn", LargestIndex), ("remove", Remove), ("setn", SetCount), ("sort", Sort))
        .Free(FreeStrings.All, "foreach", "foreachi", "insert", "remove");

    private static void Concat(ref LuaCall call)
    {
        var table = call.Table(0);
        var separator = call[1].IsNil ? LuaString.Empty : call.String(1);
        var first = call.Integer(2, 1);
        var last = call[3].IsNil ? table.Length : call.Integer(3);
        var text = new ByteBuilder(call.Meter);
        Span<byte> digits = stackalloc byte[NumberText.LengthMax];
        for (var i = first; i <= last; i++)
        {
            call.Work(1);
            var value = table.Get(i);
            if (value.Object is LuaString part) text.Add(part.Span);
            else if (value.IsNumber) text.Add(digits[..call.Meter.FormatNumber(value.Number, digits)]);
            else throw new LuaException($"invalid value ({value.TypeName}) at index {i} in table for 'concat'");
            if (i == last) break; // Stopping here also prevents i from overflowing.
            text.Add(separator.Span);
        }

        call.Return(text.ToLuaString());
    }

    private static void ForEach(ref LuaCall call)
    {
        var table = call.Table(0);
        var function = call.Function(1);
        LuaValue key = default;
        while (table.TryNext(key, out key, out var value))
        {
            if (call.Call(function, key, value) is not { IsNil: false } result) continue;
            call.Return(result);
            return;
        }
    }

    private static void ForEachIndex(ref LuaCall call)
    {
        var table = call.Table(0);
        var function = call.Function(1);
        var length = table.Length;
        for (var i = 1; i <= length; i++)
        {
            if (call.Call(function, new LuaValue((double)i), table.Get(i)) is not { IsNil: false } result) continue;
            call.Return(result);
            return;
        }
    }

    private static void Count(ref LuaCall call) => call.Return((double)call.Table(0).Length);

    private static void SetCount(ref LuaCall call) => throw new LuaException("'setn' is obsolete");

    private static void LargestIndex(ref LuaCall call)
    {
        var table = call.Table(0);
        var largest = 0.0;
        for (var cursor = 0; table.TryAdvance(ref cursor, out var key, out _);)
        {
            call.Work(1);
            if (key.IsNumber && key.Number > largest) largest = key.Number;
        }

        call.Return(largest);
    }

    private static void Insert(ref LuaCall call)
    {
        var table = call.Table(0);
        var end = table.Length + 1L;
        if (call.Count is not (2 or 3)) throw new LuaException("wrong number of arguments to 'insert'");
        var index = call.Count == 2 ? end : call.Integer(1);
        for (var i = Math.Max(end, index); i > index; i--)
        {
            call.Work(1);
            table.Set(new LuaValue((double)i), table.Get(i - 1));
        }

        table.Set(new LuaValue((double)index), call[call.Count - 1]);
    }

    private static void Remove(ref LuaCall call)
    {
        var table = call.Table(0);
        var end = table.Length;
        var index = call.Integer(1, end);
        if (index < 1 || index > end) return;
        var removed = table.Get(index);
        for (; index < end; index++)
        {
            call.Work(1);
            table.Set(new LuaValue((double)index), table.Get(index + 1));
        }

        table.Set(new LuaValue((double)end), default);
        call.Return(removed);
    }

    private static void Sort(ref LuaCall call)
    {
        var table = call.Table(0);
        var function = call[1].IsNil ? default : call.Function(1);
        var count = table.Length;
        call.Meter.ChargeMemory((long)count * Meter.ValueBytes);
        var values = new LuaValue[count];
        if (call.Meter.IsComplete) call.Meter.Live!.Hold(values); // The comparison function may empty the table.
        for (var i = 0; i < count; i++) values[i] = table.Get(i + 1);
        Sorting.Sort(ref call, values, function);
        for (var i = 0; i < count; i++) table.Set(new LuaValue(i + 1.0), values[i]);
    }
}
