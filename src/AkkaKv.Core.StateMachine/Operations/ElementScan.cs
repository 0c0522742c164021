using System.Globalization;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The base of HSCAN, SSCAN and ZSCAN. An element that exists during the whole iteration is returned, and a cursor is valid on every
/// server. A small collection is returned in one call, as in Redis.
/// </summary>
/// <typeparam name="T">The collection type; its elements are a <see cref="NameTree"/> or a <see cref="NameMap"/>.</typeparam>
internal abstract class ElementScan<T>(int code, string group, string line, string summary, string extraOption = "") : Operation(
    code, group, line, summary, CommandFlags.ReadOnly, KeySpec.One)
    where T : struct, ICollectionValue<T>
{
    private const int SingleCallMax = 128;

    /// <summary>The cost of visiting one element twice and replying with it, in elements.</summary>
    private const int WorkOfElement = 4;

    internal sealed override string? CheckAt(Features features, RequestArguments arguments) =>
        ScanOptions.Read(arguments, 2, extraOption, features).Error;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<T>(x[1], out var collection)) return;
        var options = ScanOptions.Read(x.Arguments, 2, extraOption, Features.Current);
        var isSmall = collection.Elements.Count <= SingleCallMax;
        if (isSmall && options.Cursor == 0 && TryWriteInOwnOrder(ref x, options, collection)) return;
        var ordered = x.Features.OrdersSmallCollections ? FindOrdered(ref x, collection, options.Cursor) : null;
        var (names, start) = ordered is null ? (new NameTree(collection.Elements), options.Cursor) : (new NameTree(ordered.Value), 0);
        var count = ordered?.Count ?? (isSmall ? SingleCallMax : options.CountIn(x));
        if (!x.Budget.TryAdmit(WorkOfElement * Math.Min(count, collection.Elements.Count), memoryBytes: 0)) return;

        // The reply starts with the number of elements, so the range is traversed twice.
        var matching = 0;
        var position = names.From(start);
        var cursor = 0L;
        for (var i = 0; position.IsFound && (i < count || NameTree.ScanCursorAt(position) == cursor); i++)
        {
            if (Matches(ref x, options, collection, position)) matching++;
            cursor = NameTree.ScanCursorAt(position);
            position.MoveNext();
        }

        var end = position.IsFound ? NameTree.ScanCursorAt(position) : 0;
        var hasValues = HasValues && !options.IsWithoutValues;
        x.Reply.Array(2);
        x.Reply.Bulk(end.ToString(CultureInfo.InvariantCulture));
        x.Reply.Array(hasValues ? 2 * matching : matching);
        position = names.From(start);
        for (; position.IsFound && (end == 0 || NameTree.ScanCursorAt(position) < end) && !x.Budget.IsExceeded; position.MoveNext())
        {
            if (!Matches(ref x, options, collection, position)) continue;
            x.Reply.Bulk(NameTree.At(position));
            if (hasValues) WriteValue(ref x, position);
        }
    }

    protected virtual bool HasValues => true;

    /// <summary>Replies with a whole small collection in the order of its type. Returns false if it has no order.</summary>
    protected virtual bool TryWriteInOwnOrder(ref Execution x, in ScanOptions options, T collection) => false;

    /// <summary>
    /// Returns the elements in the sequenced form if they must be listed in that order; otherwise null. They are returned in one call,
    /// whatever the cursor, so a cursor is never a sequence number.
    /// </summary>
    protected virtual Tree? FindOrdered(ref Execution x, T collection, long cursor) => null;

    /// <summary>Returns false for an element that has expired.</summary>
    protected virtual bool IsLive(T collection, in TreeCursor position) => true;

    protected virtual void WriteValue(ref Execution x, in TreeCursor position) => x.Reply.Bulk(position.Value);

    private bool Matches(ref Execution x, in ScanOptions options, T collection, in TreeCursor position) =>
        options.Matches(ref x, NameTree.At(position)) && IsLive(collection, position);
}
