using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Array indexes in the arguments of commands. A negative index counts from the end.</summary>
internal static class JsonIndexes
{
    /// <summary>Returns the error if one of a range of arguments is no integer; otherwise null.</summary>
    public static string? Check(RequestArguments arguments, int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            if (!RespNumber.TryParse(arguments[i], out _) && !arguments[i].SequenceEqual("-0"u8)) return Errors.NotAnInteger;
        }

        return null;
    }

    /// <summary>Returns the index of the nearest element; 0 for an empty array.</summary>
    public static long Nearest(long index, long count) => Math.Max(0, index < 0 ? count + index : Math.Min(index, count - 1));
}
