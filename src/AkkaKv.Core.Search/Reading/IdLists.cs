using System.Runtime.InteropServices;

namespace AkkaKv.Core.Search;

/// <summary>Operations on lists of <see cref="DocumentId"/>s in ascending order. None changes a list that it is given.</summary>
internal static class IdLists
{
    public static List<long> Intersect(List<long> ids, List<long>? others) => others is null ? ids : Select(ids, others, keepsCommon: true);

    public static List<long> Except(List<long> ids, List<long> others) => Select(ids, others, keepsCommon: false);

    /// <summary>Moves a position forward to where an id is or would be. Returns true if it is there.</summary>
    public static bool TryAdvance(List<long> ids, ref int at, long id)
    {
        const int StepsMax = 8;
        if (at + StepsMax < ids.Count && ids[at + StepsMax] < id && ids.BinarySearch(at, ids.Count - at, id, null) is var found)
            at = found < 0 ? ~found : found;
        while (at < ids.Count && ids[at] < id) at++;
        return at < ids.Count && ids[at] == id;
    }

    /// <summary>Sorts a list of any ids in place, removes repeated ones, and returns it.</summary>
    public static List<long> Normalize(List<long> ids)
    {
        ids.Sort();
        var all = CollectionsMarshal.AsSpan(ids);
        var count = 0;
        foreach (var id in all)
            if (count == 0 || all[count - 1] != id) all[count++] = id;
        CollectionsMarshal.SetCount(ids, count);
        return ids;
    }

    private static List<long> Select(List<long> ids, List<long> others, bool keepsCommon)
    {
        var selected = new List<long>();
        ReadOnlySpan<long> rest = CollectionsMarshal.AsSpan(others);
        var isSparse = ids.Count < rest.Length / 16;
        foreach (var id in ids)
        {
            if (isSparse && rest.BinarySearch(id) is var at) rest = rest[(at < 0 ? ~at : at)..];
            while (!rest.IsEmpty && rest[0] < id) rest = rest[1..];
            if ((!rest.IsEmpty && rest[0] == id) == keepsCommon) selected.Add(id);
        }

        return selected;
    }
}
