using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Geo;

/// <summary>A circle or box around a point.</summary>
/// <param name="Width">The distance from the center to the east and west edges, in meters. For a circle, the radius.</param>
/// <param name="Height">The distance from the center to the north and south edges, in meters.</param>
internal readonly record struct Area(Coordinates Center, double Width, double Height, bool IsBox)
{
    /// <summary>The maximum number of geohash cells that cover the area in each direction.</summary>
    private const int CellsMax = 3;

    /// <summary>The factor by which the scanned region exceeds the area, to allow for rounding.</summary>
    private const double Margin = 1.001;

    /// <summary>Returns true if a point lies in the area.</summary>
    /// <param name="distance">The point's distance from the center, in meters.</param>
    public bool Contains(Coordinates point, out double distance)
    {
        distance = 0;
        if (IsBox && Sphere.DistanceOfLatitudes(point.Latitude, Center.Latitude) > Height) return false;
        if (IsBox && Sphere.Distance(point, point with { Longitude = Center.Longitude }) > Width) return false;
        distance = Sphere.Distance(Center, point);
        return IsBox || distance <= Width;
    }

    /// <summary>Returns rank ranges that contain every member in the area and few others.</summary>
    public List<RankRange> Find(SortedSetValue set) =>
        [.. Cover().Select(cell => new RankRange(set.CountBelow(cell.Start, orEqual: false), set.CountBelow(cell.End, orEqual: false)))];

    /// <summary>Returns ascending ranges of scores, each without its end, that contain every point in the area and few others.</summary>
    public IEnumerable<(ulong Start, ulong End)> Cover()
    {
        var latitudes = Sphere.LatitudesIn(Height) * Margin;
        var south = Math.Max(Center.Latitude - latitudes, -Coordinates.LatitudeMax);
        var north = Math.Min(Center.Latitude + latitudes, Coordinates.LatitudeMax);
        var (low, high) = (Coordinates.Quantize(south, Coordinates.LatitudeMax), Coordinates.Quantize(north, Coordinates.LatitudeMax));
        var spans = Longitudes(Math.Max(Math.Abs(south), Math.Abs(north)));

        // Choose the smallest cells of which only a few cover the area.
        var shift = 1;
        while (CellsIn(low, high, shift) > CellsMax || spans.Sum(span => CellsIn(span.West, span.East, shift)) > CellsMax + 1) shift++;
        var cells = new SortedSet<ulong>();
        foreach (var (west, east) in spans)
        {
            for (var x = west >> shift; x <= east >> shift; x++)
                for (var y = low >> shift; y <= high >> shift; y++) cells.Add(Coordinates.Interleave(x, y));
        }

        // The scores in a cell share a unique bit prefix, so each cell is one range.
        return cells.Select(cell => (cell << (2 * shift), (cell + 1) << (2 * shift)));
    }

    /// <summary>Returns the longitude span of the area, split in two if it crosses the antimeridian.</summary>
    /// <param name="latitude">The latitude in the area that is farthest from the equator.</param>
    private (uint West, uint East)[] Longitudes(double latitude)
    {
        const double max = Coordinates.LongitudeMax;
        var half = Sphere.LongitudesIn(Width, latitude) * Margin;
        var (west, east) = (Center.Longitude - half, Center.Longitude + half);
        return half >= max ? [Span(-max, max)]
            : west < -max ? [Span(-max, east), Span(west + max + max, max)]
            : east > max ? [Span(-max, east - max - max), Span(west, max)]
            : [Span(west, east)];
    }

    private static long CellsIn(uint from, uint to, int shift) => (to >> shift) - (from >> shift) + 1;

    private static (uint West, uint East) Span(double west, double east) =>
        (Coordinates.Quantize(west, Coordinates.LongitudeMax), Coordinates.Quantize(east, Coordinates.LongitudeMax));
}
