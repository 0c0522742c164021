using System.Globalization;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.SortedSets;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Geo;

/// <summary>ZADD, with places instead of scores.</summary>
internal sealed class GeoAdd() : Operation(
    250, "geo", "GEOADD key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]", "Adds places to a sorted set.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    private protected override string EventName => "zadd";

    public override string? Check(RequestArguments arguments)
    {
        var options = AddOptions.Read(arguments);
        if (options.Increments || options.Compares || options.Error is not null) return Errors.Syntax;
        if (options.End == arguments.Count || (arguments.Count - options.End) % 3 != 0) return Errors.Syntax;
        for (var i = options.End; i < arguments.Count; i += 3)
        {
            if (Coordinates.Check(arguments, i) is { } error) return error;
        }

        return null;
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set)) return;
        var options = AddOptions.Read(x.Arguments);
        using var adding = new Adding(set, x.Arguments.From(options.End + 2), 3);
        for (var i = options.End; i < x.Count; i += 3)
        {
            var score = Coordinates.Read(x.Arguments, i).ToScore();
            if (!adding.TryPut(ref x, options, x[i + 2], ref score, out _)) return;
        }

        x.Write(target, adding.Complete(), adding.Changes);
        x.Reply.Integer(options.CountsChanges ? adding.Changes : adding.Added);
    }
}

internal sealed class GeoDist() : Operation(
    251, "geo", "GEODIST key member1 member2 [M|KM|FT|MI]", "Returns the distance between two members.",
    CommandFlags.ReadOnly | CommandFlags.ConstantCost, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) =>
        arguments.Count > 5 ? Errors.Syntax : arguments.Count == 5 && !Unit.TryRead(arguments[4], out _) ? Unit.Error : null;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        var unit = 1.0;
        if (x.Count == 5 && !Unit.TryRead(x[4], out unit)) return; // Check has seen to that.
        if (set.TryGetScore(x[2], out var one) && set.TryGetScore(x[3], out var other))
            x.Reply.Distance(Sphere.Distance(Coordinates.Of(one), Coordinates.Of(other)) / unit);
        else
            x.Reply.Null();
    }
}

internal sealed class GeoHash() : Operation(
    252, "geo", "GEOHASH key [member ...]", "Returns the places of members as geohashes.", CommandFlags.ReadOnly
        | CommandFlags.ConstantCost,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count; i++)
        {
            if (set.TryGetScore(x[i], out var score)) x.Reply.Bulk(Coordinates.Of(score).ToText());
            else x.Reply.Null();
        }
    }
}

internal sealed class GeoPos() : Operation(
    253, "geo", "GEOPOS key [member ...]", "Returns the longitudes and latitudes of members.",
    CommandFlags.ReadOnly | CommandFlags.ConstantCost, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count; i++)
        {
            if (set.TryGetScore(x[i], out var score)) x.Coordinates(Coordinates.Of(score));
            else x.Reply.NullArray();
        }
    }
}

/// <summary>Places and distances in replies.</summary>
internal static class GeoReplies
{
    /// <summary>Four digits behind the point; a text in both versions of the protocol.</summary>
    public static void Distance(this ReplyWriter reply, double distance) =>
        reply.Bulk((Math.Round(distance * 10_000) / 10_000).ToString("F4", CultureInfo.InvariantCulture));

    public static void Coordinates(this ref Execution x, Coordinates coordinates)
    {
        x.Reply.Array(2);
        foreach (var degrees in (ReadOnlySpan<double>)[coordinates.Longitude, coordinates.Latitude])
        {
            if (x.IsLegacy) LegacyGeo.WriteDegrees(x.Reply, degrees);
            else x.Reply.Double(degrees);
        }
    }
}

internal static class Unit
{
    public const string Error = "ERR unsupported unit provided. please use M, KM, FT, MI";

    /// <param name="meters">How long it is.</param>
    public static bool TryRead(ReadOnlySpan<byte> word, out double meters)
    {
        meters = Is(word, "m"u8) ? 1 : Is(word, "km"u8) ? 1000 : Is(word, "ft"u8) ? 0.3048 : Is(word, "mi"u8) ? 1609.34 : 0;
        return meters > 0;
    }

    private static bool Is(ReadOnlySpan<byte> word, ReadOnlySpan<byte> unit) => System.Text.Ascii.EqualsIgnoreCase(word, unit);
}
