using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>How a command creates a Bloom filter, and where its items begin. The errors are Redis's, which differ by command.</summary>
internal struct BloomOptions()
{
    private double _errorRate = BloomHeader.DefaultErrorRate;
    private long _capacity = BloomHeader.DefaultCapacity;
    private long _expansion = BloomHeader.DefaultExpansion;
    private bool _isNonScaling;

    public bool MustExist { get; private set; }

    /// <summary>The index of the first item among the arguments.</summary>
    public int FirstItem { get; private set; } = 2;

    private readonly bool HasValidCapacity => _capacity is > 0 and <= FilterType.CapacityMax;

    /// <summary>Returns the header of the new filter; null if it would be too large.</summary>
    public readonly BloomHeader? CreateHeader() => BloomHeader.Create(_errorRate, _capacity, _expansion, !_isNonScaling && _expansion > 0);

    /// <summary>Reads the arguments of BF.RESERVE. Returns the error, or null.</summary>
    public string? ReadReserve(RequestArguments arguments)
    {
        if (!FloatText.TryParse(arguments[2], out _errorRate)) return "ERR bad error rate";
        if (_errorRate is <= 0 or >= 1) return "ERR error rate must be in the range (0.000000, 1.000000)";
        if (!RespNumber.TryParse(arguments[3], out _capacity)) return "ERR bad capacity";
        if (!HasValidCapacity) return "ERR capacity must be in the range [1, 1073741824]";
        var expands = false;
        for (var i = 4; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "NONSCALING"u8)) _isNonScaling = true;
            else if (!arguments.Is(i, "EXPANSION"u8)) return Errors.Syntax;
            else if (++i == arguments.Count) return "ERR no expansion";
            else if (!RespNumber.TryParse(arguments[i], out _expansion)) return "ERR bad expansion";
            else if (_expansion is < 0 or > FilterType.ExpansionMax) return "ERR expansion must be in the range [0, 32768]";
            else expands = _expansion > 0;
        }

        return expands && _isNonScaling ? "Nonscaling filters cannot expand" : null;
    }

    /// <summary>Reads the arguments of BF.INSERT. Returns the error, or null.</summary>
    public string? ReadInsert(RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count - 1; i++)
        {
            if (arguments.Is(i, "ITEMS"u8))
            {
                FirstItem = i + 1;
                return null;
            }

            if (arguments.Is(i, "NOCREATE"u8)) MustExist = true;
            else if (arguments.Is(i, "NONSCALING"u8)) _isNonScaling = true;
            else if (ReadNumber(arguments, i++) is { } error) return error;
        }

        return Errors.WrongNumberOfArguments("bf.insert");
    }

    private string? ReadNumber(RequestArguments arguments, int option)
    {
        var text = arguments[option + 1];
        if (arguments.Is(option, "ERROR"u8))
            return FloatText.TryParse(text, out _errorRate) && _errorRate is > 0 and < 1 ? null : "Bad error rate";
        if (arguments.Is(option, "CAPACITY"u8))
            return RespNumber.TryParse(text, out _capacity) && HasValidCapacity ? null : FilterErrors.BadCapacity;
        if (arguments.Is(option, "EXPANSION"u8))
            return RespNumber.TryParse(text, out _expansion) && _expansion is >= 0 and <= FilterType.ExpansionMax ? null : "Bad expansion";
        return FilterErrors.UnknownArgument;
    }
}
