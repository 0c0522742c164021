using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>The options of INCREX. They come in any order, each at most once.</summary>
internal struct IncrExOptions
{
    // Positions of options; 0 for one that is absent. The numbers are parsed last, because BYFLOAT decides the type of the bounds.
    private int _incrementAt;
    private int _lowerAt;
    private int _upperAt;
    private int _expiryAt;

    public bool IsFloat { get; private set; }

    public decimal Increment { get; private set; }

    public decimal Lower { get; private set; }

    public decimal Upper { get; private set; }

    public bool Saturates { get; private set; }

    public Expiry Expiry { get; private set; }

    /// <summary>True for ENX: an existing expiry is preserved.</summary>
    public bool IsExpiryOnlyIfNone { get; private set; }

    public string? Error { get; private set; }

    public static IncrExOptions Read(RequestArguments arguments)
    {
        var options = new IncrExOptions { Expiry = Expiry.Keep, Increment = 1 };
        for (var i = 2; i < arguments.Count && options.Error is null; i++) options.Error = options.ReadOne(arguments, ref i);
        options.Error ??= options.ReadBounds(arguments)
            ?? (options.IsExpiryOnlyIfNone && options._expiryAt == 0 ? "ERR ENX flag requires an expiration" : null);
        return options;
    }

    /// <summary>Parses a number of the type that the command adds.</summary>
    public readonly bool TryParse(ReadOnlySpan<byte> text, out decimal number)
    {
        if (IsFloat) return DecimalText.TryParse(text, out number);
        var isInteger = RespNumber.TryParse(text, out var integer);
        number = integer;
        return isInteger;
    }

    /// <summary>Reads an option and leaves <paramref name="i"/> at its last argument.</summary>
    private string? ReadOne(RequestArguments arguments, ref int i)
    {
        var hasValue = i + 1 < arguments.Count;
        if (!Saturates && arguments.Is(i, "SATURATE"u8)) Saturates = true;
        else if (!IsExpiryOnlyIfNone && Expiry != Expiry.None && arguments.Is(i, "ENX"u8)) IsExpiryOnlyIfNone = true;
        else if (!IsExpiryOnlyIfNone && _expiryAt == 0 && arguments.Is(i, "PERSIST"u8)) (_expiryAt, Expiry) = (i, Expiry.None);
        else if (hasValue && _lowerAt == 0 && arguments.Is(i, "LBOUND"u8)) _lowerAt = i++;
        else if (hasValue && _upperAt == 0 && arguments.Is(i, "UBOUND"u8)) _upperAt = i++;
        else if (hasValue && _incrementAt == 0 && (arguments.Is(i, "BYINT"u8) || arguments.Is(i, "BYFLOAT"u8)))
            return ReadIncrement(arguments, i++);
        else return ReadExpiry(arguments, i++);
        return null;
    }

    private string? ReadIncrement(RequestArguments arguments, int at)
    {
        (_incrementAt, IsFloat) = (at, arguments.Is(at, "BYFLOAT"u8));
        var isValid = TryParse(arguments[at + 1], out var increment);
        Increment = increment;
        return isValid ? null
            : IsFloat && FloatText.TryParseDecimal(arguments[at + 1], out _) ? "ERR BYFLOAT increment cannot be Infinity"
            : Invalid("Increment");
    }

    private string? ReadExpiry(RequestArguments arguments, int at)
    {
        if (_expiryAt > 0 || !ExpiryOption.TryRead(arguments, at, "increx", out var expiry, out var error)) return Errors.Syntax;
        (_expiryAt, Expiry) = (at, expiry);
        return error;
    }

    private string? ReadBounds(RequestArguments arguments)
    {
        var (lower, upper) = IsFloat ? (decimal.MinValue, decimal.MaxValue) : (long.MinValue, long.MaxValue);
        if (_lowerAt > 0 && !TryParseBound(arguments[_lowerAt + 1], out lower)) return Invalid("LBOUND");
        if (_upperAt > 0 && !TryParseBound(arguments[_upperAt + 1], out upper)) return Invalid("UBOUND");
        (Lower, Upper) = (lower, upper);
        var isEmpty = lower > upper || lower == decimal.MaxValue || upper == decimal.MinValue;
        return isEmpty ? "ERR LBOUND can't be greater than UBOUND" : null;
    }

    /// <summary>A bound beyond the range of decimals, such as <c>inf</c>, becomes the nearest decimal.</summary>
    private readonly bool TryParseBound(ReadOnlySpan<byte> text, out decimal bound)
    {
        if (TryParse(text, out bound)) return true;
        if (!IsFloat || !FloatText.TryParseDecimal(text, out var large)) return false;
        bound = large > 0 ? decimal.MaxValue : decimal.MinValue;
        return true;
    }

    private readonly string Invalid(string name) => $"ERR {name} is not {(IsFloat ? "a valid float" : "an integer or out of range")}";
}
