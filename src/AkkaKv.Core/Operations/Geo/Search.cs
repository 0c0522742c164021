using AkkaKv.Core.Access;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Geo;

internal sealed class GeoSearch() : SearchOperation(
    254, "GEOSEARCH key" + Area + Options + With, "Returns the members in an area.", SearchForm.Search, CommandFlags.ReadOnly,
    KeySpec.One);

internal sealed class GeoSearchStore() : SearchOperation(
    255, "GEOSEARCHSTORE destination source" + Area + Options + " [STOREDIST]", "Stores the members in an area.", SearchForm.SearchStore,
    Writes | CommandFlags.HidesContents, KeySpec.Two with { Roles = KeyRoles.IntoFirst });

internal sealed class GeoRadius() : SearchOperation(
    256, "GEORADIUS key longitude latitude radius M|KM|FT|MI" + Options + With + Store, "The old name of GEOSEARCH and GEOSEARCHSTORE.",
    SearchForm.Radius, Writes, KeySpec.One with { StoreFrom = 6 });

internal sealed class GeoRadiusByMember() : SearchOperation(
    257, "GEORADIUSBYMEMBER key member radius M|KM|FT|MI" + Options + With + Store, "The old name of GEOSEARCH and GEOSEARCHSTORE.",
    SearchForm.RadiusByMember, Writes, KeySpec.One with { StoreFrom = 5 });

internal sealed class GeoRadiusRo() : SearchOperation(
    258, "GEORADIUS_RO key longitude latitude radius M|KM|FT|MI" + Options + With, "The old name of GEOSEARCH.", SearchForm.Radius,
    CommandFlags.ReadOnly, KeySpec.One);

internal sealed class GeoRadiusByMemberRo() : SearchOperation(
    259, "GEORADIUSBYMEMBER_RO key member radius M|KM|FT|MI" + Options + With, "The old name of GEOSEARCH.", SearchForm.RadiusByMember,
    CommandFlags.ReadOnly, KeySpec.One);

/// <summary>Answers the members, or how many there are where they are stored.</summary>
internal abstract class SearchOperation(int code, string syntax, string summary, SearchForm form, CommandFlags flags, KeySpec keys)
    : Operation(code, "geo", syntax, summary, flags, keys)
{
    protected const CommandFlags Writes = CommandFlags.Write | CommandFlags.DenyOutOfMemory;
    protected const string Area =
        " FROMMEMBER|FROMLONLAT member|longitude [latitude] BYRADIUS|BYBOX radius|width [height] M|KM|FT|MI";
    protected const string Options = " [ASC|DESC] [COUNT count [ANY]]";
    protected const string With = " [WITHCOORD] [WITHDIST] [WITHHASH]";
    protected const string Store = " [STORE|STOREDIST key]";

    /// <summary>Looks at an element that take as long as finding out how far away a member is.</summary>
    private const int WorkOfDistance = 16;

    private protected override string EventName => form == SearchForm.SearchStore ? Name : "georadiusstore";

    public sealed override bool IsReadOnly(RequestArguments arguments) => Read(arguments).Target == 0;

    public sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        var options = Read(x.Arguments);
        if (!x.TryFind<SortedSetValue>(x[form == SearchForm.SearchStore ? 2 : 1], out var set)) return;
        var center = 0.0;
        if (options.Member > 0 && !set.IsEmpty && !set.TryGetScore(x[options.Member], out center))
        {
            x.Reply.Error("ERR could not decode requested zset member");
            return;
        }

        var area = options.AreaAround(options.Member > 0 ? Coordinates.Of(center) : null);
        var stretches = set.IsEmpty ? [] : area.Find(set);
        if (options.Target > 0 && !x.TryChargeElements(WorkOfDistance * stretches.Sum(static stretch => stretch.Count))) return;
        var found = Find(ref x, options, area, set, stretches);
        if (options.Target > 0) Put(ref x, options, set, found);
        else Answer(ref x, options, set, found);
    }

    private SearchOptions Read(RequestArguments arguments) =>
        SearchOptions.Read(arguments, form, Name, canStore: !Is(CommandFlags.ReadOnly));

    /// <summary>The members in an area, as they are wanted.</summary>
    private static List<Found> Find(
        ref Execution x, in SearchOptions options, in Area area, SortedSetValue set, List<Stretch> stretches)
    {
        var found = new List<Found>();
        var enough = options.IsAny ? options.Count : long.MaxValue;
        foreach (var stretch in stretches)
        {
            var place = set.Ranking.Order.At(stretch.Start);
            for (var rank = stretch.Start; rank < stretch.End && found.Count < enough && !x.IsOverBudget; rank++, place.MoveNext())
            {
                if (options.Target == 0) x.ChargeElements(WorkOfDistance);
                if (area.Has(Coordinates.Of(SortedSetValue.ScoreAt(place)), out var distance)) found.Add(new Found(distance, rank));
            }
        }

        var order = options.Order;
        if (order != 0) found.Sort((one, other) => one.CompareTo(other, order));
        if (found.Count > options.Count) found.RemoveRange((int)options.Count, found.Count - (int)options.Count);
        return found;
    }

    private static void Answer(ref Execution x, in SearchOptions options, SortedSetValue set, List<Found> found)
    {
        var details = (options.HasDistances ? 1 : 0) + (options.HasHashes ? 1 : 0) + (options.HasCoordinates ? 1 : 0);
        x.Reply.Array(found.Count);
        foreach (var (distance, rank) in found)
        {
            if (x.IsOverBudget) return;
            x.ChargeElements(ElementReplies.WorkOfLookup);
            var place = set.Ranking.Order.At(rank);
            if (details > 0) x.Reply.Array(1 + details);
            x.Reply.Bulk(Ranking.NameAt(place));
            if (options.HasDistances) x.Reply.Distance(distance / options.Unit);
            if (options.HasHashes) x.Reply.Integer((long)SortedSetValue.ScoreAt(place));
            if (options.HasCoordinates) x.Coordinates(Coordinates.Of(SortedSetValue.ScoreAt(place)));
        }
    }

    private static void Put(ref Execution x, in SearchOptions options, SortedSetValue set, List<Found> found)
    {
        if (!x.TryChargeElements(Stretch.WorkOfWrite * (long)found.Count)) return;
        using var edit = new RankingEdit(default, found.Count);
        foreach (var (distance, rank) in found)
        {
            var place = set.Ranking.Order.At(rank);
            var score = options.StoresDistances ? distance / options.Unit : SortedSetValue.ScoreAt(place);
            edit.Put(Ranking.NameAt(place), SortedSetValue.NumberOf(score));
        }

        x.Replace(x.LookupForWrite(x[options.Target]), new SortedSetValue(edit.Complete()));
        x.Reply.Integer(found.Count);
    }

    /// <summary>A member in the area, by its place in the order of the set.</summary>
    private readonly record struct Found(double Distance, long Rank)
    {
        public int CompareTo(Found other, int order) =>
            Distance != other.Distance ? order * Distance.CompareTo(other.Distance) : Rank.CompareTo(other.Rank);
    }
}
