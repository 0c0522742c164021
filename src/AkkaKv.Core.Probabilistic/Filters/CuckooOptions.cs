using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>How a command creates a cuckoo filter, and where its items begin. The errors are Redis's, which differ by command.</summary>
internal struct CuckooOptions()
{
    private long _capacity = CuckooHeader.DefaultCapacity;
    private long _bucketSize = CuckooHeader.DefaultBucketSize;
    private long _iterations = CuckooHeader.DefaultIterations;
    private long _expansion = CuckooHeader.DefaultExpansion;

    public bool MustExist { get; private set; }

    /// <summary>The index of the first item among the arguments.</summary>
    public int FirstItem { get; private set; } = 2;

    private readonly bool HasValidCapacity => _capacity >= 2 * _bucketSize && _capacity <= FilterType.CapacityMax;

    public readonly CuckooHeader CreateHeader() => CuckooHeader.Create(_capacity, _bucketSize, _iterations, _expansion);

    /// <summary>Reads the arguments of CF.RESERVE. Returns the error, or null.</summary>
    public string? ReadReserve(RequestArguments arguments)
    {
        if (arguments.Count % 2 == 0) return Errors.WrongNumberOfArguments("cf.reserve");
        if (!RespNumber.TryParse(arguments[2], out _capacity)) return FilterErrors.BadCapacity;
        for (var i = 3; i < arguments.Count; i += 2)
        {
            var text = arguments[i + 1];
            var error = arguments.Is(i, "BUCKETSIZE"u8) ? Read("BUCKETSIZE", text, 1, byte.MaxValue, out _bucketSize)
                : arguments.Is(i, "MAXITERATIONS"u8) ? Read("MAXITERATIONS", text, 1, ushort.MaxValue, out _iterations)
                : arguments.Is(i, "EXPANSION"u8) ? Read("EXPANSION", text, 0, FilterType.ExpansionMax, out _expansion)
                : Errors.Syntax;
            if (error is not null) return error;
        }

        return HasValidCapacity ? null : "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]";
    }

    /// <summary>Reads the arguments of CF.INSERT or CF.INSERTNX. Returns the error, or null.</summary>
    /// <param name="command">The command's name in lower case.</param>
    public string? ReadInsert(RequestArguments arguments, string command)
    {
        for (FirstItem = 3; FirstItem < arguments.Count; FirstItem++)
        {
            var option = FirstItem - 1;
            if (arguments.Is(option, "ITEMS"u8)) return null;
            if (arguments.Is(option, "NOCREATE"u8)) MustExist = true;
            else if (!arguments.Is(option, "CAPACITY"u8)) return FilterErrors.UnknownArgument;
            else if (!RespNumber.TryParse(arguments[FirstItem++], out _capacity)) return FilterErrors.BadCapacity;
            else if (!HasValidCapacity) return "Capacity must be in the range [cf-bucket-size * 2, 1073741824]";
        }

        return Errors.WrongNumberOfArguments(command);
    }

    private static string? Read(string option, ReadOnlySpan<byte> text, int min, int max, out long value) =>
        !RespNumber.TryParse(text, out value) ? $"Couldn't parse {option}"
        : value < min || value > max ? $"{option}: value must be in the range [{min}, {max}]"
        : null;
}
