using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Geo;

/// <summary>The argument layout of a geo search command.</summary>
internal enum GeoSearchForm
{
    /// <summary>GEOSEARCH: one key, then keyword options.</summary>
    Search,

    /// <summary>GEOSEARCHSTORE: two keys, then keyword options.</summary>
    SearchStore,

    /// <summary>GEORADIUS: the key, longitude, latitude, radius and unit, then options.</summary>
    Radius,

    /// <summary>GEORADIUSBYMEMBER: the key, member, radius and unit, then options.</summary>
    RadiusByMember,
}

/// <summary>The arguments of the geo search commands.</summary>
internal struct GeoSearchOptions
{
    private const string NoRadius = "ERR need numeric radius";
    private const string IncompatibleWithDetails = " is not compatible with WITHDIST, WITHHASH and WITHCOORD options";

    private Area _area;
    private bool _hasCenter;
    private bool _hasArea;
    private bool _isAny;

    /// <summary>The argument index of the member at the center, or 0 if the center is given as coordinates.</summary>
    public int Member { get; private set; }

    /// <summary>The length of the distance unit in meters.</summary>
    public double Unit { get; private set; }

    public bool HasDistances { get; private set; }

    public bool HasHashes { get; private set; }

    public bool HasCoordinates { get; private set; }

    /// <summary>The maximum number of members to return.</summary>
    public long Count { get; private set; }

    /// <summary>True for ANY: the first matches are returned instead of the nearest.</summary>
    public readonly bool IsAny => _isAny;

    /// <summary>The sort order: 1 for nearest first, -1 for farthest first, 0 for unsorted.</summary>
    public int Order { get; private set; }

    /// <summary>The argument index of the destination key, or 0 if the result is not stored.</summary>
    public int Target { get; private set; }

    /// <summary>True for STOREDIST: the stored scores are distances.</summary>
    public bool StoresDistances { get; private set; }

    /// <summary>The error reply, or null if the options are valid.</summary>
    public string? Error { get; private set; }

    /// <summary>Parses the arguments.</summary>
    /// <param name="canStore">False for read-only commands.</param>
    public static GeoSearchOptions Read(RequestArguments arguments, GeoSearchForm form, string command, bool canStore)
    {
        var options = new GeoSearchOptions { Count = long.MaxValue, Unit = 1 };
        var next = options.ReadFirst(arguments, form);
        while (next < arguments.Count && options.Error is null)
        {
            var taken = options.ReadResult(arguments, next);
            if (taken == 0 && form is GeoSearchForm.Search or GeoSearchForm.SearchStore) taken = options.ReadArea(arguments, next);
            if (taken == 0 && canStore) taken = options.ReadStore(arguments, next, form);
            if (taken == 0) options.Error = Errors.Syntax;
            next += taken;
        }

        options.Error ??= options.CheckCombination(form, command.ToUpperInvariant());
        if (options.Order == 0 && options.Count < long.MaxValue && !options.IsAny) options.Order = 1;
        return options;
    }

    /// <summary>Returns the search area, centered on <paramref name="member"/> if one is given.</summary>
    public readonly Area AreaAround(Coordinates? member) => member is null ? _area : _area with { Center = member.Value };

    /// <summary>Parses the positional arguments and returns the index of the first option.</summary>
    private int ReadFirst(RequestArguments arguments, GeoSearchForm form)
    {
        if (form == GeoSearchForm.SearchStore) Target = 1;
        if (form is GeoSearchForm.Search or GeoSearchForm.SearchStore) return form == GeoSearchForm.Search ? 2 : 3;
        if (form == GeoSearchForm.RadiusByMember) Member = 2;
        else SetCenter(arguments, 2);
        var end = form == GeoSearchForm.Radius ? 6 : 5;
        if (Error is null) SetRadius(arguments, end - 2);
        (_hasCenter, _hasArea) = (true, true);
        return end;
    }

    /// <summary>
    /// Parses an option that shapes the result. Returns the number of arguments consumed, or 0 if it is not such an option.
    /// </summary>
    private int ReadResult(RequestArguments arguments, int at)
    {
        if (arguments.Is(at, "WITHDIST"u8)) HasDistances = true;
        else if (arguments.Is(at, "WITHHASH"u8)) HasHashes = true;
        else if (arguments.Is(at, "WITHCOORD"u8)) HasCoordinates = true;
        else if (arguments.Is(at, "ANY"u8)) _isAny = true;
        else if (arguments.Is(at, "ASC"u8)) Order = 1;
        else if (arguments.Is(at, "DESC"u8)) Order = -1;
        else if (arguments.Is(at, "COUNT"u8) && at + 1 < arguments.Count) return ReadCount(arguments[at + 1]);
        else return 0;
        return 1;
    }

    private int ReadCount(ReadOnlySpan<byte> text)
    {
        var isNumber = RespNumber.TryParse(text, out var count);
        Error = !isNumber ? Errors.NotAnInteger : count <= 0 ? "ERR COUNT must be > 0" : null;
        Count = count;
        return 2;
    }

    private int ReadArea(RequestArguments arguments, int at)
    {
        var remaining = arguments.Count - at - 1;
        if (remaining >= 1 && !(_hasCenter && Member == 0) && arguments.Is(at, "FROMMEMBER"u8))
        {
            (Member, _hasCenter) = (at + 1, true);
            return 2;
        }

        if (remaining >= 2 && Member == 0 && arguments.Is(at, "FROMLONLAT"u8))
        {
            SetCenter(arguments, at + 1);
            _hasCenter = true;
            return 3;
        }

        if (remaining >= 2 && !(_hasArea && _area.IsBox) && arguments.Is(at, "BYRADIUS"u8))
        {
            SetRadius(arguments, at + 1);
            _hasArea = true;
            return 3;
        }

        if (remaining < 3 || (_hasArea && !_area.IsBox) || !arguments.Is(at, "BYBOX"u8)) return 0;
        SetBox(arguments, at + 1);
        _hasArea = true;
        return 4;
    }

    private int ReadStore(RequestArguments arguments, int at, GeoSearchForm form)
    {
        var isDistance = arguments.Is(at, "STOREDIST"u8);
        if (form == GeoSearchForm.SearchStore)
        {
            StoresDistances |= isDistance;
            return isDistance ? 1 : 0;
        }

        if (at + 1 == arguments.Count || (!isDistance && !arguments.Is(at, "STORE"u8))) return 0;
        (Target, StoresDistances) = (at + 1, isDistance);
        return 2;
    }

    private void SetCenter(RequestArguments arguments, int at)
    {
        Error = Coordinates.Check(arguments, at);
        _area = _area with { Center = Coordinates.Read(arguments, at) };
    }

    private void SetRadius(RequestArguments arguments, int at)
    {
        if (!FloatText.TryParse(arguments[at], out var radius)) Error = NoRadius;
        else if (radius < 0) Error = "ERR radius cannot be negative";
        else SetUnit(arguments[at + 1]);
        _area = _area with { Width = radius * Unit, Height = radius * Unit, IsBox = false };
    }

    private void SetBox(RequestArguments arguments, int at)
    {
        var height = 0.0;
        if (!FloatText.TryParse(arguments[at], out var width)) Error = "ERR need numeric width";
        else if (!FloatText.TryParse(arguments[at + 1], out height)) Error = "ERR need numeric height";
        else if (width < 0 || height < 0) Error = "ERR height or width cannot be negative";
        else SetUnit(arguments[at + 2]);
        _area = _area with { Width = width * Unit / 2, Height = height * Unit / 2, IsBox = true };
    }

    private void SetUnit(ReadOnlySpan<byte> token)
    {
        if (Geo.Unit.TryRead(token, out var meters)) Unit = meters;
        else Error = Geo.Unit.Error;
    }

    private readonly string? CheckCombination(GeoSearchForm form, string command) =>
        Target > 0 && (HasDistances || HasHashes || HasCoordinates)
            ? $"ERR {(form == GeoSearchForm.SearchStore ? command : "STORE option in GEORADIUS")}" + IncompatibleWithDetails
        : !_hasCenter ? $"ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {command}"
        : !_hasArea ? $"ERR exactly one of BYRADIUS and BYBOX can be specified for {command}"
        : _isAny && Count == long.MaxValue ? "ERR the ANY argument requires COUNT argument"
        : null;
}
