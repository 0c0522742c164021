namespace AkkaKv.Core.RedisTypes.Geo;

/// <summary>
/// Distances on the earth, modeled as a sphere as in Redis. GEOSEARCHSTORE stores distances and the members that they select, so results
/// must be bit-identical on all replicas. Trigonometric functions differ between CPUs and system libraries, so this class uses only what
/// IEEE 754 defines exactly: the four basic operations and the square root. Reads use it too, and therefore agree with stored results.
/// </summary>
internal static class Sphere
{
    private const double RadiusMeters = 6372797.560856;
    private const double Radian = Math.PI / 180;

    /// <summary>Returns the distance between two points in meters.</summary>
    public static double Distance(Coordinates one, Coordinates other)
    {
        // The haversine formula.
        var (latitude, otherLatitude) = (one.Latitude * Radian, other.Latitude * Radian);
        var across = Sine((other.Longitude - one.Longitude) * Radian / 2);
        if (across == 0) return DistanceOfLatitudes(one.Latitude, other.Latitude);
        var along = Sine((otherLatitude - latitude) / 2);
        var square = (along * along) + (Cosine(latitude) * Cosine(otherLatitude) * across * across);
        return 2 * RadiusMeters * ArcSine(Math.Sqrt(Math.Min(1, square)));
    }

    /// <summary>Returns the distance between two latitudes in meters.</summary>
    public static double DistanceOfLatitudes(double one, double other) => RadiusMeters * Math.Abs((other - one) * Radian);

    /// <summary>Converts a distance along a meridian to degrees of latitude.</summary>
    public static double LatitudesIn(double meters) => meters / RadiusMeters / Radian;

    /// <summary>
    /// Returns the difference in longitude of two points that are <paramref name="meters"/> apart at a latitude, or 180 if no two points
    /// are that far apart.
    /// </summary>
    public static double LongitudesIn(double meters, double latitude)
    {
        var half = meters / RadiusMeters / 2;
        var sine = half >= Math.PI / 2 ? 1 : Sine(half) / Cosine(latitude * Radian);
        return sine >= 1 ? 180 : 2 * ArcSine(sine) / Radian;
    }

    /// <summary>Returns the sine of an angle from -pi to pi.</summary>
    internal static double Sine(double angle)
    {
        if (angle < 0) return -Sine(-angle);
        if (angle > Math.PI / 2) angle = Math.PI - angle;
        return angle > Math.PI / 4 ? Series(1, (Math.PI / 2) - angle, 0) : Series(angle, angle, 1);
    }

    /// <summary>Returns the cosine of an angle from -pi / 2 to pi / 2.</summary>
    internal static double Cosine(double angle) => Sine((Math.PI / 2) - Math.Abs(angle));

    /// <summary>Returns the arcsine of a value from 0 to 1.</summary>
    internal static double ArcSine(double sine)
    {
        // Halve the angle until the series converges in a few terms.
        var angles = 1;
        for (; sine > 0.125; angles *= 2) sine /= Math.Sqrt(2 * (1 + Math.Sqrt((1 - sine) * (1 + sine))));
        var (square, sum) = (sine * sine, 1.0);
        for (var n = 17; n > 0; n -= 2) sum = 1 + (sum * square * (n * n) / ((n + 1) * (n + 2)));
        return angles * sine * sum;
    }

    /// <summary>Evaluates the Taylor series from the last significant term to the first.</summary>
    /// <param name="first">The first term.</param>
    /// <param name="angle">The angle, at most pi / 4.</param>
    /// <param name="power">The exponent of the first term: 0 for the cosine, 1 for the sine.</param>
    private static double Series(double first, double angle, int power)
    {
        var (square, sum) = (angle * angle, 1.0);
        for (var n = power + 16; n > power; n -= 2) sum = 1 - (sum * square / (n * (n - 1)));
        return first * sum;
    }
}
