using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Takes the options of a search command. After a failure it keeps its <see cref="Error"/> and is at the end.</summary>
internal ref struct ArgumentReader(RequestArguments arguments, int first)
{
    private readonly RequestArguments _arguments = arguments;
    private int _next = first;

    /// <summary>The index of the last keyword, which errors name.</summary>
    private int _keyword;

    public string? Error { get; private set; }

    public readonly int Left => _arguments.Count - _next;

    private readonly string Keyword => BoundedText.Quote(_arguments[_keyword]).ToUpperInvariant();

    public bool TryTake(ReadOnlySpan<byte> keyword)
    {
        if (!IsNext(keyword)) return false;
        _keyword = _next++;
        return true;
    }

    public readonly bool IsNext(ReadOnlySpan<byte> keyword) => Left > 0 && _arguments.Is(_next, keyword);

    /// <summary>Returns true if the argument after the next one is a keyword.</summary>
    public readonly bool IsSecond(ReadOnlySpan<byte> keyword) => Left > 1 && _arguments.Is(_next + 1, keyword);

    /// <summary>Takes a keyword that is the name of a member, in any letter case. The member None has no keyword.</summary>
    public T? TryTake<T>()
        where T : struct, Enum
    {
        foreach (var (name, value) in Keywords<T>.All)
            if (TryTake(name)) return value;
        return null;
    }

    /// <summary>Takes a value that must be the name of a member.</summary>
    public T Take<T>()
        where T : struct, Enum
    {
        if (TryTake<T>() is { } value) return value;
        Reject($"expected one of {string.Join(", ", Keywords<T>.All.Select(static one => BoundedText.Name(one.Name)))}");
        return default;
    }

    public ReadOnlySpan<byte> Take()
    {
        if (Left > 0) return _arguments[_next++];
        Reject("Expected an argument, but none provided");
        return [];
    }

    public long TakeInteger(long min, long max)
    {
        if (RespNumber.TryParse(Take(), out var number) && number >= min && number <= max) return number;
        Reject(max == long.MaxValue ? $"expected an integer of at least {min}" : $"expected an integer from {min} to {max}");
        return min;
    }

    public double TakeNumber(double min, double max)
    {
        if (FloatText.TryParse(Take(), out var number) && number >= min && number <= max) return number;
        Reject(double.IsInfinity(max) ? "expected a number" : FormattableString.Invariant($"expected a number from {min} to {max}"));
        return min;
    }

    /// <summary>Takes a count, and returns that many arguments.</summary>
    public RequestArguments TakeList()
    {
        var count = TakeInteger(0, long.MaxValue);
        if (count > Left) Reject($"expected {count} arguments after the count");
        if (Error is not null) return _arguments.Slice(0, 0);
        _next += (int)count;
        return _arguments.Slice(_next - (int)count, (int)count);
    }

    /// <summary>Fails because the value of the last keyword is invalid.</summary>
    public void Reject(string problem) => Fail($"Bad arguments for {Keyword}: {problem}");

    /// <summary>Fails because the last keyword names a feature of Redis that is left out.</summary>
    public void RejectFeature() => Fail($"ERR {Keyword} is not supported");

    public void RejectNext() =>
        Fail(Left == 0 ? Errors.Syntax : $"Unknown argument `{BoundedText.Quote(_arguments[_next])}` at position {_next}");

    /// <summary>Fails because the next argument, which must exist, does not belong in a clause.</summary>
    public void RejectNextIn(string clause) => Fail($"Unknown argument `{BoundedText.Quote(_arguments[_next])}` in {clause}");

    /// <param name="error">Null for no failure.</param>
    public void Fail(string? error)
    {
        Error ??= error;
        if (Error is not null) _next = _arguments.Count;
    }
}

/// <summary>The keywords of the search commands that are the names of an enum's members, in upper case.</summary>
internal static class Keywords<T>
    where T : struct, Enum
{
    public static readonly (byte[] Name, T Value)[] All =
        [.. Enum.GetValues<T>().Where(static value => value.ToString() != "None").Select(static value => (NameOf(value), value))];

    public static byte[] NameOf(T value) => Encoding.ASCII.GetBytes(value.ToString().ToUpperInvariant());

    /// <summary>Returns the keywords of the flags that are set.</summary>
    public static List<byte[]> NamesIn(T flags) => [.. All.Where(flag => flags.HasFlag(flag.Value)).Select(static flag => flag.Name)];
}
