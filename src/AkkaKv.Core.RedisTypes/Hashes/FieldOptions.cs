using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>The options and the field list of HGETEX, HSETEX and the HEXPIRE family. They may come in any order.</summary>
internal struct FieldOptions
{
    private int _first;
    private int _length;
    private bool _hasExpiry;

    private enum FieldCommand
    {
        Expire,
        Get,
        Set,
    }

    /// <summary>NX, XX, GT or LT of the HEXPIRE family.</summary>
    public ExpiryConditions Conditions { get; private set; }

    public Expiry Expiry { get; private set; }

    /// <summary>True for FXX, false for FNX, and null without either.</summary>
    public bool? MustExist { get; private set; }

    public string? Error { get; private set; }

    public static FieldOptions OfExpire(RequestArguments arguments) => new FieldOptions().Read(arguments, 3, FieldCommand.Expire, "");

    public static FieldOptions OfGet(RequestArguments arguments) =>
        new FieldOptions { Expiry = Expiry.Keep }.Read(arguments, 2, FieldCommand.Get, "hgetex");

    public static FieldOptions OfSet(RequestArguments arguments) => new FieldOptions().Read(arguments, 2, FieldCommand.Set, "hsetex");

    /// <summary>The fields; for HSETEX, each is followed by its value.</summary>
    public readonly RequestArguments FieldsIn(RequestArguments arguments) => arguments.Slice(_first, _length);

    private FieldOptions Read(RequestArguments arguments, int start, FieldCommand command, string name)
    {
        for (var i = start; i < arguments.Count && Error is null; i++)
        {
            Error = arguments.Is(i, "FIELDS"u8) ? ReadFields(arguments, ref i, command, name)
                : command == FieldCommand.Expire ? ReadCondition(arguments, i)
                : command == FieldCommand.Set && (arguments.Is(i, "FNX"u8) || arguments.Is(i, "FXX"u8)) ? ReadExistence(arguments, i)
                : ReadExpiry(arguments, ref i, command, name);
        }

        Error ??= _first == 0 ? "ERR missing FIELDS argument" : Conditions.Count > 1 ? "ERR Multiple condition flags specified" : null;
        return this;
    }

    /// <summary>Reads the list and leaves <paramref name="i"/> at its last argument.</summary>
    private string? ReadFields(RequestArguments arguments, ref int i, FieldCommand command, string name)
    {
        if (_first > 0) return "ERR FIELDS keyword specified multiple times";
        _first = i + 2;
        var available = arguments.Count - _first;
        if (command == FieldCommand.Expire && available < 1) return "ERR FIELDS requires at least numfields and one field argument";
        if (available < 0) return Errors.WrongNumberOfArguments(name);
        if (!RespNumber.TryParse(arguments[i + 1], out var count) || count is <= 0 or > int.MaxValue)
            return command == FieldCommand.Expire ? "ERR Parameter `numFields` should be greater than 0" : "ERR invalid number of fields";
        if (command == FieldCommand.Set) count *= 2;
        if (count > available) return "ERR wrong number of arguments";
        _length = (int)count;
        i += 1 + _length;
        return null;
    }

    private string? ReadCondition(RequestArguments arguments, int i)
    {
        if (ExpiryConditions.Read(arguments, i, i + 1, out var condition) is not null) return Unknown(arguments[i]);
        Conditions = Conditions.With(condition);
        return null;
    }

    private string? ReadExistence(RequestArguments arguments, int i)
    {
        if (MustExist is not null) return "ERR Only one of FXX or FNX arguments can be specified";
        MustExist = arguments.Is(i, "FXX"u8);
        return null;
    }

    /// <summary>Reads an expiry option and leaves <paramref name="i"/> at its last argument.</summary>
    private string? ReadExpiry(RequestArguments arguments, ref int i, FieldCommand command, string name)
    {
        var isSet = command == FieldCommand.Set;
        var hasTime = ExpiryOption.TryRead(arguments, i, name, out var expiry, out var error, isOfField: true);
        if (!hasTime && !arguments.Is(i, isSet ? "KEEPTTL"u8 : "PERSIST"u8)) return Unknown(arguments[i]);
        if (_hasExpiry) return $"ERR Only one of EX, PX, EXAT, PXAT or {(isSet ? "KEEPTTL" : "PERSIST")} arguments can be specified";
        _hasExpiry = true;
        Expiry = hasTime ? expiry : isSet ? Expiry.Keep : Expiry.None;
        return hasTime && ++i == arguments.Count ? "ERR missing expire time" : error;
    }

    private static string Unknown(ReadOnlySpan<byte> argument) => $"ERR unknown argument: {BoundedText.Quote(argument)}";
}
