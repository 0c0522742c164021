using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Geo;

internal sealed class GeoSearch() : GeoSearchOperation(
    254, "GEOSEARCH key" + Area + Options + With, "Returns the members in an area.", GeoSearchForm.Search, CommandFlags.ReadOnly,
    KeySpec.One);

internal sealed class GeoSearchStore() : GeoSearchOperation(
    255, "GEOSEARCHSTORE destination source" + Area + Options + " [STOREDIST]", "Stores the members in an area.", GeoSearchForm.SearchStore,
    Writes | CommandFlags.HidesContents, KeySpec.Two with { Roles = KeyRoles.IntoFirst });

internal sealed class GeoRadius() : GeoSearchOperation(
    256, "GEORADIUS key longitude latitude radius M|KM|FT|MI" + Options + With + Store, "Older form of GEOSEARCH and GEOSEARCHSTORE.",
    GeoSearchForm.Radius, Writes, KeySpec.One with { StoreFrom = 6 });

internal sealed class GeoRadiusByMember() : GeoSearchOperation(
    257, "GEORADIUSBYMEMBER key member radius M|KM|FT|MI" + Options + With + Store, "Older form of GEOSEARCH and GEOSEARCHSTORE.",
    GeoSearchForm.RadiusByMember, Writes, KeySpec.One with { StoreFrom = 5 });

internal sealed class GeoRadiusRo() : GeoSearchOperation(
    258, "GEORADIUS_RO key longitude latitude radius M|KM|FT|MI" + Options + With, "Older form of GEOSEARCH.", GeoSearchForm.Radius,
    CommandFlags.ReadOnly, KeySpec.One);

internal sealed class GeoRadiusByMemberRo() : GeoSearchOperation(
    259, "GEORADIUSBYMEMBER_RO key member radius M|KM|FT|MI" + Options + With, "Older form of GEOSEARCH.", GeoSearchForm.RadiusByMember,
    CommandFlags.ReadOnly, KeySpec.One);

/// <summary>Base class of the geo searches. Replies with the members, or with their number if they are stored.</summary>
internal abstract class GeoSearchOperation(int code, string syntax, string summary, GeoSearchForm form, CommandFlags flags, KeySpec keys)
    : Operation(code, "geo", syntax, summary, flags, keys)
{
    protected const CommandFlags Writes = CommandFlags.Write | CommandFlags.DenyOutOfMemory;
    protected const string Area =
        " FROMMEMBER|FROMLONLAT member|longitude [latitude] BYRADIUS|BYBOX radius|width [height] M|KM|FT|MI";
    protected const string Options = " [ASC|DESC] [COUNT count [ANY]]";
    protected const string With = " [WITHCOORD] [WITHDIST] [WITHHASH]";
    protected const string Store = " [STORE|STOREDIST key]";

    /// <summary>The cost of computing one member's distance, in elements.</summary>
    private const int WorkOfDistance = 16;

    private protected override string EventName => form == GeoSearchForm.SearchStore ? Name : "georadiusstore";

    public sealed override bool IsReadOnly(RequestArguments arguments) => Read(arguments).Target == 0;

    protected sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        var options = Read(x.Arguments);
        if (!x.TryFind<SortedSetValue>(x[form == GeoSearchForm.SearchStore ? 2 : 1], out var set)) return;
        var center = 0.0;
        if (options.Member > 0 && !set.IsEmpty && !set.TryGetScore(x[options.Member], out center))
        {
            x.Reply.Error("ERR could not decode requested zset member");
            return;
        }

        var area = options.AreaAround(options.Member > 0 ? Coordinates.Of(center) : null);
        var ranges = set.IsEmpty ? [] : area.Find(set);

        // Both ends of each range were looked up, even if it is empty.
        if (x.Features.ChargesAllWork && !x.Budget.TryChargeElements(2 * ranges.Count * ElementReplies.WorkOfLookup)) return;
        if (options.Target > 0 && !x.Budget.TryChargeElements(WorkOfDistance * ranges.Sum(static range => range.Count))) return;
        var matches = Find(ref x, options, area, set, ranges);
        if (options.Target > 0) StoreMatches(ref x, options, set, matches);
        else WriteMatches(ref x, options, set, matches);
    }

    private GeoSearchOptions Read(RequestArguments arguments) =>
        GeoSearchOptions.Read(arguments, form, Name, canStore: !Is(CommandFlags.ReadOnly));

    /// <summary>Returns the members in an area, sorted and limited as the options require.</summary>
    private static List<GeoMatch> Find(
        ref Execution x, in GeoSearchOptions options, in Area area, SortedSetValue set, List<RankRange> ranges)
    {
        var matches = new List<GeoMatch>();
        var matchesMax = options.IsAny ? options.Count : long.MaxValue;
        foreach (var range in ranges)
        {
            var cursor = set.ScoreIndex.Order.At(range.Start);
            for (var rank = range.Start; rank < range.End && matches.Count < matchesMax && !x.Budget.IsExceeded; rank++, cursor.MoveNext())
            {
                if (options.Target == 0) x.Budget.ChargeElements(WorkOfDistance);
                if (area.Contains(Coordinates.Of(SortedSetValue.ScoreAt(cursor)), out var distance))
                    x.Budget.TryAdd(matches, new GeoMatch(distance, rank));
            }
        }

        var order = options.Order;
        if (order != 0) matches.Sort((one, other) => one.CompareTo(other, order));
        if (matches.Count > options.Count) matches.RemoveRange((int)options.Count, matches.Count - (int)options.Count);
        return matches;
    }

    private static void WriteMatches(ref Execution x, in GeoSearchOptions options, SortedSetValue set, List<GeoMatch> matches)
    {
        var details = (options.HasDistances ? 1 : 0) + (options.HasHashes ? 1 : 0) + (options.HasCoordinates ? 1 : 0);
        x.Reply.Array(matches.Count);
        foreach (var (distance, rank) in matches)
        {
            if (x.Budget.IsExceeded) return;
            x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
            var cursor = set.ScoreIndex.Order.At(rank);
            if (details > 0) x.Reply.Array(1 + details);
            x.Reply.Bulk(ScoreIndex.NameAt(cursor));
            if (options.HasDistances) x.Reply.WriteDistance(distance / options.Unit);
            if (options.HasHashes) x.Reply.Integer((long)SortedSetValue.ScoreAt(cursor));
            if (options.HasCoordinates) x.WriteCoordinates(Coordinates.Of(SortedSetValue.ScoreAt(cursor)));
        }
    }

    private static void StoreMatches(ref Execution x, in GeoSearchOptions options, SortedSetValue set, List<GeoMatch> matches)
    {
        if (!x.Budget.TryChargeElements(RankRange.WriteCost * (long)matches.Count)) return;

        var bytes = matches.Count == 0 ? 0 : matches.Count * (set.Elements.Bytes / set.Count);
        if (x.Features.ChargesAllWork)
        {
            bytes = matches.Sum(match => (long)set.ScoreIndex.Order.At(match.Rank).Key.Length);
            if (!x.Budget.TryChargeElements(bytes / Limits.ElementBytes)) return;
            if (!x.Budget.TryFit((ScoreIndex.Trees * bytes) + ScoreIndexEdit.BytesOf(matches.Count, bytes))) return;
        }

        // The edit holds each member twice in buffers that double, and then the new set holds it twice.
        if (!x.Budget.TryAdmit(elements: 0, 6 * bytes)) return;
        using var edit = new ScoreIndexEdit(default, matches.Count);
        foreach (var (distance, rank) in matches)
        {
            var cursor = set.ScoreIndex.Order.At(rank);
            var score = options.StoresDistances ? distance / options.Unit : SortedSetValue.ScoreAt(cursor);
            edit.Put(ScoreIndex.NameAt(cursor), SortedSetValue.NumberOf(score));
        }

        x.Replace(x.LookupForWrite(x[options.Target]), new SortedSetValue(edit.Complete()));
        x.Reply.Integer(matches.Count);
    }

    /// <summary>A member in the area, identified by its rank in the sorted set.</summary>
    private readonly record struct GeoMatch(double Distance, long Rank)
    {
        public int CompareTo(GeoMatch other, int order) =>
            Distance != other.Distance ? order * Distance.CompareTo(other.Distance) : Rank.CompareTo(other.Rank);
    }
}
