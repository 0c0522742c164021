using System.Globalization;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Walks over a collection in pieces. An element that is there from the first call of a walk to the last is given out; cursors mean the
/// same on every server. A small collection comes as a whole, as in Redis.
/// </summary>
/// <typeparam name="T">The type of collection; its elements are <see cref="Names"/>.</typeparam>
internal abstract class ElementScan<T>(int code, string group, string line, string summary, string own = "") : Operation(
    code, group, line, summary, CommandFlags.ReadOnly, KeyPlaces.One)
    where T : struct, ICollectionValue<T>
{
    private const int WholeMax = 128;

    public sealed override string? Check(RequestArguments arguments) => ScanOptions.Read(arguments, 2, own).Error;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<T>(x[1], out var collection)) return;
        var options = ScanOptions.Read(x.Arguments, 2, own);
        var names = new Names(collection.Elements);
        var count = collection.Elements.Count <= WholeMax ? WholeMax : options.Count;

        // How many there are stands in front of them, so the walk is made twice.
        var matching = 0;
        var place = names.From(options.Cursor);
        var cursor = 0L;
        for (var i = 0; place.IsFound && (i < count || Names.CursorAt(place) == cursor); i++)
        {
            if (IsWanted(ref x, options, collection, place)) matching++;
            cursor = Names.CursorAt(place);
            place.MoveNext();
        }

        var end = place.IsFound ? Names.CursorAt(place) : 0;
        var hasValues = HasValues && !options.IsWithoutValues;
        x.Reply.Array(2);
        x.Reply.Bulk(end.ToString(CultureInfo.InvariantCulture));
        x.Reply.Array(hasValues ? 2 * matching : matching);
        place = names.From(options.Cursor);
        for (; place.IsFound && (end == 0 || Names.CursorAt(place) < end) && !x.IsReplyTooLarge; place.MoveNext())
        {
            if (!IsWanted(ref x, options, collection, place)) continue;
            x.Reply.Bulk(Names.At(place));
            if (hasValues) WriteValue(ref x, place);
        }
    }

    protected virtual bool HasValues => true;

    /// <summary>True if an element is not gone.</summary>
    protected virtual bool IsHere(T collection, in Place place) => true;

    protected virtual void WriteValue(ref Execution x, in Place place) => x.Reply.Bulk(place.Value);

    private bool IsWanted(ref Execution x, in ScanOptions options, T collection, in Place place) =>
        options.IsWanted(ref x, Names.At(place)) && IsHere(collection, place);
}
