using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Geo;

/// <summary>
/// A point on the earth, in degrees. It is stored as a 52-bit score that interleaves 26 bits of longitude and 26 bits of latitude, most
/// significant first, so nearby points usually have similar scores.
/// </summary>
internal readonly record struct Coordinates(double Longitude, double Latitude)
{
    /// <summary>The number of bits per coordinate.</summary>
    public const int BitsPerCoordinate = 26;

    public const double LongitudeMax = 180;

    /// <summary>The latitude limit of the Web Mercator projection.</summary>
    public const double LatitudeMax = 85.05112878;

    private const string Alphabet = "0123456789bcdefghjkmnpqrstuvwxyz";

    public bool IsValid => Math.Abs(Longitude) <= LongitudeMax && Math.Abs(Latitude) <= LatitudeMax;

    /// <summary>Validates a longitude and latitude pair. Returns the error reply, or null if it is valid.</summary>
    public static string? Check(RequestArguments arguments, int at)
    {
        if (!FloatText.TryParse(arguments[at], out var longitude) || !FloatText.TryParse(arguments[at + 1], out var latitude))
            return Errors.NotAFloat;
        return new Coordinates(longitude, latitude).IsValid
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"ERR invalid longitude,latitude pair {longitude:F6},{latitude:F6}");
    }

    public static Coordinates Read(RequestArguments arguments, int at) =>
        new(FloatText.Read(arguments[at]), FloatText.Read(arguments[at + 1]));

    /// <summary>Returns the center of the cell that a score encodes.</summary>
    public static Coordinates Of(double score)
    {
        var bits = score is >= 0 and < long.MaxValue ? (ulong)score : 0;
        return new Coordinates(CellCenter(EvenBits(bits >> 1), LongitudeMax), CellCenter(EvenBits(bits), LatitudeMax));
    }

    public double ToScore() => Interleave(Quantize(Longitude, LongitudeMax), Quantize(Latitude, LatitudeMax));

    /// <summary>Returns the standard geohash string, which is based on latitudes up to 90 degrees.</summary>
    public string ToGeohash()
    {
        var bits = Interleave(Quantize(Longitude, LongitudeMax), Quantize(Latitude, 90));
        return string.Create(11, bits, static (text, bits) =>
        {
            for (var i = 0; i < text.Length - 1; i++) text[i] = Alphabet[(int)(bits >> ((2 * BitsPerCoordinate) - (5 * (i + 1)))) & 31];
            text[^1] = Alphabet[0]; // The 52 bits only fill ten characters.
        });
    }

    /// <summary>Returns which of the 2^26 equal intervals from -max to max contains <paramref name="degrees"/>.</summary>
    public static uint Quantize(double degrees, double max) => (uint)((degrees + max) / (max + max) * (1 << BitsPerCoordinate));

    /// <summary>Interleaves the bits of two quantized coordinates.</summary>
    public static ulong Interleave(uint longitude, uint latitude) => (Spread(longitude) << 1) | Spread(latitude);

    private static double CellCenter(uint cell, double max)
    {
        var from = -max + (cell * 1.0 / (1 << BitsPerCoordinate) * (max + max));
        var to = -max + ((cell + 1) * 1.0 / (1 << BitsPerCoordinate) * (max + max));
        return Math.Clamp((from + to) / 2, -max, max);
    }

    /// <summary>Inserts a zero bit before each bit.</summary>
    private static ulong Spread(uint bits)
    {
        var spread = (ulong)bits;
        spread = (spread | (spread << 16)) & 0x0000FFFF0000FFFF;
        spread = (spread | (spread << 8)) & 0x00FF00FF00FF00FF;
        spread = (spread | (spread << 4)) & 0x0F0F0F0F0F0F0F0F;
        spread = (spread | (spread << 2)) & 0x3333333333333333;
        return (spread | (spread << 1)) & 0x5555555555555555;
    }

    /// <summary>Extracts the even bits; the inverse of <see cref="Spread"/>.</summary>
    private static uint EvenBits(ulong bits)
    {
        bits &= 0x5555555555555555;
        bits = (bits | (bits >> 1)) & 0x3333333333333333;
        bits = (bits | (bits >> 2)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits >> 4)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits >> 8)) & 0x0000FFFF0000FFFF;
        return (uint)(bits | (bits >> 16));
    }
}
