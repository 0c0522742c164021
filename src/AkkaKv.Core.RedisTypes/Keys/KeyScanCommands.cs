using System.Globalization;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>KEYS. Iterates over a point-in-time view, so the replica continues to apply entries meanwhile.</summary>
internal sealed class AllKeys() : Operation(
    51, "generic", "KEYS pattern", "Returns all keys that match a pattern, from a point-in-time view.",
    CommandFlags.ReadOnly | CommandFlags.Dangerous | CommandFlags.IteratesKeys, KeySpec.WholeStore)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) => ScanOptions.CheckPattern(arguments[1], features);

    internal override void Run(ref Execution x)
    {
        var found = new List<byte[]>();
        var view = x.Read.View;
        var bytes = 0L;
        var cursor = 0L;
        while (!x.Budget.WouldExceed(bytes) && x.TryIterate(ref cursor, out var items))
        {
            foreach (var item in items.Span)
            {
                if (view?.IsVisible(item) == false || !x.Matches(x[1], item.Key)) continue;
                if (!x.Budget.TryHold(HeapSize.OfBytes(item.Key.Length)) || !x.Budget.TryAdd(found, item.KeyArray!)) return;
                bytes += item.Key.Length;
            }
        }

        x.Reply.Array(found.Count);
        for (var i = 0; i < found.Count && !x.Budget.IsExceeded; i++) x.Reply.Bulk(found[i]);
    }
}

internal sealed class Scan() : Operation(
    52, "generic", "SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]", "Iterates over the keys with a cursor.",
    CommandFlags.ReadOnly | CommandFlags.Slow, KeySpec.WholeStore)
{
    /// <summary>The memory for one key in two lists that double.</summary>
    private const int BytesPerKey = 32;

    /// <summary>The further memory for the <see cref="KeyItem"/> of a record with a short key.</summary>
    private const int BytesPerCopy = 160;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        ScanOptions.Read(arguments, 1, "TYPE", features).Error;

    internal override void Run(ref Execution x)
    {
        var options = ScanOptions.Read(x.Arguments, 1, "TYPE", Features.Current);
        var count = options.CountIn(x);
        var visited = Math.Min(count, x.CountKeys());
        var bytesPerKey = BytesPerKey + (x.Features.EstimatesRecords ? BytesPerCopy : 0);
        if (!x.Budget.TryAdmit(ElementReplies.WorkOfLookup * visited, bytesPerKey * visited)) return;
        var items = new List<Item>();
        var next = x.Scan(options.Cursor, count, items, x.Budget.HeapLeft / 4);
        if (!x.Budget.TryHold(items.Sum(item => (long)bytesPerKey + item.Key.Length))) return;
        var matching = new List<Item>();
        foreach (var item in items)
        {
            var isOfType = options.Type == 0 || x.Arguments.Is(options.Type, DataTypeTable.Of(item).Name);
            if (isOfType && options.Matches(ref x, item.Key)) matching.Add(item);
        }

        if (!x.Budget.TryAdmit(elements: 0, matching.Sum(static item => (long)item.Key.Length))) return;
        x.Reply.Array(2);
        x.Reply.Bulk(next.ToString(CultureInfo.InvariantCulture));
        x.Reply.Array(matching.Count);
        for (var i = 0; i < matching.Count && !x.Reply.IsTooLong; i++) x.Reply.Bulk(matching[i].Key);
    }
}

internal sealed class RandomKey() : Operation(
    53, "generic", "RANDOMKEY", "Returns a random key.", CommandFlags.ReadOnly | CommandFlags.Nondeterministic, KeySpec.WholeStore)
{
    internal override void Run(ref Execution x)
    {
        var items = new List<Item>();
        var next = x.RandomSeed % KeyValueState.ScanCursors;

        // Scan to the end, then once more from the start, because many buckets may be empty or hold only expired keys.
        for (var ends = 0; items.Count == 0 && ends < 2; ends += next == 0 ? 1 : 0)
        {
            if (x.Features.ChargesAllWork && x.Budget.IsExceeded) return;
            next = x.Scan(next, 1, items);
        }

        if (items.Count == 0) x.Reply.Null();
        else x.Reply.Bulk(items[(int)(x.RandomSeed / KeyValueState.ScanCursors % items.Count)].Key);
    }
}
