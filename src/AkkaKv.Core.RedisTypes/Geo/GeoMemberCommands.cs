using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Legacy;
using AkkaKv.Core.RedisTypes.SortedSets;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Geo;

/// <summary>Works like ZADD, with scores computed from coordinates.</summary>
internal sealed class GeoAdd() : Operation(
    250, "geo", "GEOADD key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]",
    "Adds members with coordinates to a sorted set.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    private protected override string EventName => "zadd";

    protected override string? Check(RequestArguments arguments)
    {
        var options = ZAddOptions.Read(arguments);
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
        var options = ZAddOptions.Read(x.Arguments);
        if (!x.TryAdmitEdit(target, (x.Count - options.End) / 3, ScoreIndex.Trees)) return;
        using var batch = new ScoreBatch(set, x.Arguments.From(options.End + 2), 3);
        for (var i = options.End; i < x.Count; i += 3)
        {
            var score = Coordinates.Read(x.Arguments, i).ToScore();
            if (!batch.TryPut(ref x, options, x[i + 2], ref score, out _)) return;
        }

        x.Write(target, batch.Complete(), batch.Changes);
        x.Reply.Integer(options.CountsChanges ? batch.Changes : batch.Added);
    }
}

internal sealed class GeoDist() : Operation(
    251, "geo", "GEODIST key member1 member2 [M|KM|FT|MI]", "Returns the distance between two members.",
    CommandFlags.ReadOnly | CommandFlags.ConstantCost, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 5 ? Errors.Syntax : arguments.Count == 5 && !Unit.TryRead(arguments[4], out _) ? Unit.Error : null;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        var unit = 1.0;
        if (x.Count == 5 && !Unit.TryRead(x[4], out unit)) return; // Check has already validated the unit.
        if (set.TryGetScore(x[2], out var one) && set.TryGetScore(x[3], out var other))
            x.Reply.WriteDistance(Sphere.Distance(Coordinates.Of(one), Coordinates.Of(other)) / unit);
        else
            x.Reply.Null();
    }
}

internal sealed class GeoHash() : Operation(
    252, "geo", "GEOHASH key [member ...]", "Returns the geohash strings of members.", CommandFlags.ReadOnly
        | CommandFlags.ConstantCost,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !x.Reply.IsTooLong; i++)
        {
            if (set.TryGetScore(x[i], out var score)) x.Reply.Bulk(Coordinates.Of(score).ToGeohash());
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
        for (var i = 2; i < x.Count && !x.Reply.IsTooLong; i++)
        {
            if (set.TryGetScore(x[i], out var score)) x.WriteCoordinates(Coordinates.Of(score));
            else x.Reply.NullArray();
        }
    }
}

/// <summary>Writes coordinates and distances to replies.</summary>
internal static class GeoReplies
{
    /// <summary>Writes a distance with four decimal places as a bulk string, in RESP3 as well as RESP2.</summary>
    public static void WriteDistance(this ReplyWriter reply, double distance) =>
        reply.Bulk((Math.Round(distance * 10_000) / 10_000).ToString("F4", CultureInfo.InvariantCulture));

    public static void WriteCoordinates(this ref Execution x, Coordinates coordinates)
    {
        x.Reply.Array(2);
        foreach (var degrees in (ReadOnlySpan<double>)[coordinates.Longitude, coordinates.Latitude])
        {
            if (!x.Features.HasCorrectedCommands) LegacyGeo.WriteDegrees(x.Reply, degrees);
            else x.Reply.Double(degrees);
        }
    }
}

internal static class Unit
{
    public const string Error = "ERR unsupported unit provided. please use M, KM, FT, MI";

    /// <summary>Parses a distance unit.</summary>
    /// <param name="meters">The length of the unit in meters.</param>
    public static bool TryRead(ReadOnlySpan<byte> token, out double meters)
    {
        meters = Is(token, "m"u8) ? 1 : Is(token, "km"u8) ? 1000 : Is(token, "ft"u8) ? 0.3048 : Is(token, "mi"u8) ? 1609.34 : 0;
        return meters > 0;
    }

    private static bool Is(ReadOnlySpan<byte> token, ReadOnlySpan<byte> unit) => System.Text.Ascii.EqualsIgnoreCase(token, unit);
}
