using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Sets;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

internal sealed class Sort() : SortOperation(
    300, "SORT" + Options + " [STORE destination]", CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Dangerous
        | CommandFlags.Slow,
    KeySpec.One with { StoreFrom = 2 });

internal sealed class SortReadOnly() : SortOperation(
    301, "SORT_RO" + Options, CommandFlags.ReadOnly | CommandFlags.Dangerous | CommandFlags.Slow, KeySpec.One);

/// <summary>
/// With BY or GET patterns, SORT reads keys whose names depend on the elements, so a read cannot know which in-flight writes to wait for.
/// Such a request goes through the log, which orders it relative to all writes.
/// </summary>
internal abstract class SortOperation(int code, string syntax, CommandFlags flags, KeySpec keys) : Operation(
    code, "generic", syntax, "Sorts the elements of a list, a set or a sorted set.", flags, keys)
{
    protected const string Options = " key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC|DESC] [ALPHA]";

    /// <summary>The cost of sorting one element, in elements.</summary>
    private const int WorkOfSorting = 16;

    internal sealed override bool CountsAsAccess => true;

    internal sealed override bool ReadsUnnamedValues => true;

    private protected sealed override string EventName => "sortstore";

    private protected sealed override KeyEvents EventKind => KeyEvents.List;

    public sealed override bool IsReadOnly(RequestArguments arguments) => Read(arguments) is { ReadsOtherKeys: false, Store: 0 };

    public sealed override string? UndeclaredKeyOption(RequestArguments arguments) =>
        Read(arguments) is not { ReadsOtherKeys: true } options
        ? null : options is { Sorts: true, By: > 0 } ? "BY option of SORT" : "GET option of SORT";

    public sealed override string? CheckInClusterMode(RequestArguments arguments)
    {
        var (options, slot) = (SortOptions.Read(arguments, mayStore: true), HashSlot.Of(arguments[1]));
        if (options.By > 0 && !StaysInSlot(arguments[options.By])) return ErrorFor("BY");
        foreach (var get in options.Gets)
            if (!StaysInSlot(arguments[get])) return ErrorFor("GET");
        return null;

        bool StaysInSlot(ReadOnlySpan<byte> pattern) => pattern.IndexOf((byte)'*') is var star
            && (star < 0 || (!HashSlot.TagOf(pattern[..star]).IsEmpty && HashSlot.Of(pattern) == slot));

        static string ErrorFor(string option) =>
            $"ERR {option} option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.";
    }

    protected sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        if (!TryOpen(ref x, out var type, out var elements)) return;
        var options = Read(x.Arguments);
        if (x.Features.OrdersUnsortedSets) options = options.WithNoSortRules(type == ItemType.Set && (options.Store > 0 || x.IsInScript));
        var (start, end) = options.Limit((int)elements.Count);
        var work = !options.Sorts ? end - start : WorkOfSorting * elements.Count;
        if (options.Sorts && options.By > 0) work += elements.Count * SortPattern.WorkOf(x[options.By]);
        foreach (var get in options.Gets) work += (end - start) * SortPattern.WorkOf(x[get]);
        var count = options.Sorts ? elements.Count : end - start;
        var memoryBytes = (count * Unsafe.SizeOf<SortedElement>()) + ((long)(end - start) * options.Gets.Count * sizeof(int));
        if (!x.Budget.TryChargeElements(work) || !x.Budget.TryAdmit(elements: 0, memoryBytes)) return;
        var keyBytes = Math.Min(elements.Bytes, (long)(end - start) * Limits.KeyBytesMax); // Each GET builds a key from each element.
        if (!x.Budget.TryChargeRepeats(x.Features, keyBytes, options.Gets.Count) || !x.Budget.TryHold(memoryBytes)) return;

        // Without sorting, the collection's own order applies and only the requested range is read. Redis never reverses a set's.
        var isListedSet = !options.Sorts && type == ItemType.Set && x.Features.OrdersSmallCollections;
        if (isListedSet) elements = x.InListingOrder(new SetValue(elements)).Elements;
        var isBackward = !options.Sorts && options.IsReversed && !isListedSet;
        var sorted = new SortedElement[count];
        var cursor = elements.At(options.Sorts ? 0 : isBackward ? elements.Count - 1 - start : start);
        foreach (ref var element in sorted.AsSpan())
        {
            element.Text = type == ItemType.List ? cursor.ValueMemory : cursor.KeyMemory[^NameAt(type, cursor).Length..];
            if (isBackward) cursor.MovePrevious();
            else cursor.MoveNext();
        }

        if (!options.Sorts) WriteResult(ref x, sorted, options);
        else if (TryComputeWeights(ref x, sorted, options)) WriteResult(ref x, Sorted(sorted, options).AsSpan(start..end), options);
    }

    private SortOptions Read(RequestArguments arguments) => SortOptions.Read(arguments, mayStore: Is(CommandFlags.Write));

    /// <summary>Gets the elements of the key, in score order for a sorted set. Returns false after writing an error reply.</summary>
    private static bool TryOpen(ref Execution x, out ItemType type, out Tree elements)
    {
        var item = x.Find(x[1]);
        var collection = item as CollectionItem;
        type = item?.Type ?? ItemType.List;
        elements = collection?.Elements ?? default;
        if (type == ItemType.SortedSet) elements = SortedSetValue.Of(elements, collection!.Index, x.Now).ScoreIndex.Order;
        if (type is ItemType.List or ItemType.Set or ItemType.SortedSet) return true;
        x.Reply.Error(Errors.WrongType);
        return false;
    }

    private static ReadOnlySpan<byte> NameAt(ItemType type, in TreeCursor cursor) =>
        type == ItemType.Set ? NameTree.At(cursor) : ScoreIndex.NameAt(cursor);

    /// <summary>
    /// Computes the sort key of each element. Returns false after writing an error reply if a key is not a required number, or if comparing
    /// the keys would exceed the budget: long keys may differ only in their last byte.
    /// </summary>
    private static bool TryComputeWeights(ref Execution x, SortedElement[] elements, in SortOptions options)
    {
        var (comparisonWork, inputs) = (0L, default(CopiedItems));
        foreach (ref var element in elements.AsSpan())
        {
            element.Weight = element.Text;
            element.HasWeight = options.By == 0
                || SortPattern.TryResolve(ref x, ref inputs, x[options.By], element.Text, out element.Weight);
            if (x.Budget.IsRefused) return false;
            comparisonWork += Math.Max(element.Text.Length, element.Weight.Length) / Limits.ElementBytes;
            if (x.Features.ChargesAllWork && !x.Budget.TryAdmit(comparisonWork, memoryBytes: 0)) return false; // Parsing takes time too.
            if (options.IsAlpha || !element.HasWeight || TryParse(element.Weight.Span, x.Features, out element.Number)) continue;
            if (x.Features.ChargesAllWork) x.Budget.ChargeElements(2 * comparisonWork);
            x.Reply.Error("ERR One or more scores can't be converted into double");
            return false;
        }

        return x.Budget.TryChargeElements(WorkOfSorting * comparisonWork);
    }

    private static bool TryParse(ReadOnlySpan<byte> weight, Features features, out double number) =>
        features.AcceptsAllSpellings ? FloatText.TryParse(weight, out number) : FloatText.TryParseDecimal(weight, out number);

    private static SortedElement[] Sorted(SortedElement[] elements, in SortOptions options)
    {
        Array.Sort(elements, options.IsAlpha ? SortedElement.CompareTexts : SortedElement.CompareNumbers);
        if (options.IsReversed) Array.Reverse(elements);
        return elements;
    }

    /// <summary>Replies with or stores the elements, or the values that the GET patterns select.</summary>
    private static void WriteResult(ref Execution x, ReadOnlySpan<SortedElement> elements, in SortOptions options)
    {
        var gets = Math.Max(1, options.Gets.Count);
        var (begin, bytes) = (x.Reply.Length, 0L);
        var bytesMax = x.Features.HasLargeCommands ? x.Budget.MemoryLeft : Limits.OrdinaryMemoryBytesMax;
        var list = options.Store > 0 ? new TreeBuilder() : null;
        if (list is null) x.Reply.Array(elements.Length * gets);
        for (var i = 0; i < elements.Length * gets && !x.Budget.IsExceeded; i++)
        {
            var (value, inputs) = (elements[i / gets].Text, default(CopiedItems));
            var isFound = options.Gets.Count == 0
                || SortPattern.TryResolve(ref x, ref inputs, x[options.Gets[i % gets]], value, out value);
            inputs.Release(ref x);
            bytes += value.Length;
            var fits = list is null ? x.Budget.TryAdmitReply(value.Length) : x.Budget.TryFit(list.Bytes + value.Length);
            if (!fits || (x.IsInLog && i > 0 && bytes > bytesMax))
            {
                x.Reply.Truncate(begin);
                x.Budget.RefuseForMemory();
                return;
            }

            if (list is not null) list.TryAdd([], value.Span, isOrdered: false);
            else if (isFound) x.Reply.Bulk(value.Span);
            else x.Reply.Null();
        }

        if (list is null) return;
        if (x.Budget.IsRefused) return;
        x.Replace(x.LookupForWrite(x[options.Store]), new ListValue(list.Complete()));
        x.Reply.Integer(elements.Length * gets);
    }
}
