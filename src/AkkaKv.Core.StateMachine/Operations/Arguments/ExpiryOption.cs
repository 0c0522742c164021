using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The expiry options of SET, GETEX and similar commands. The time must be positive for a key, and may be zero for a hash field.
/// </summary>
internal static class ExpiryOption
{
    public const string Syntax = "EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds";

    /// <summary>Parses EX, PX, EXAT or PXAT at <paramref name="index"/>, and the number after it.</summary>
    /// <param name="command">The command's name, for the error.</param>
    /// <param name="expiry">The expiry, if the option is present and valid.</param>
    /// <param name="error">The error for an invalid option; otherwise null.</param>
    /// <param name="isOfField">True if the expiry is for hash fields.</param>
    /// <returns>True if one of the four options is present, valid or not. It takes two arguments.</returns>
    public static bool TryRead(
        RequestArguments arguments, int index, string command, out Expiry expiry, out string? error, bool isOfField = false)
    {
        expiry = default;
        error = null;
        var isSeconds = arguments.Is(index, "EX"u8) || arguments.Is(index, "EXAT"u8);
        if (!isSeconds && !arguments.Is(index, "PX"u8) && !arguments.Is(index, "PXAT"u8)) return false;
        var isAbsolute = arguments[index].Length == 4;
        error = index + 1 == arguments.Count
            ? Errors.Syntax
            : Read(arguments[index + 1], isSeconds, isAbsolute, command, out expiry, isOfField);
        return true;
    }

    /// <summary>Parses the number of an expiry option.</summary>
    public static string? Read(
        ReadOnlySpan<byte> argument, bool isSeconds, bool isAbsolute, string command, out Expiry expiry, bool isOfField = false)
    {
        expiry = default;
        if (!RespNumber.TryParse(argument, out var time)) return Errors.NotAnInteger;
        if (isOfField && time < 0) return "ERR invalid expire time, must be >= 0";
        if (!isOfField && time <= 0) return Errors.InvalidExpiry(command);
        var latest = isOfField ? Expiry.LatestOfField : long.MaxValue;
        if (Expiry.Check(time, isSeconds, isAbsolute, command, latest) is { } error) return error;
        var milliseconds = isSeconds ? time * 1000 : time;
        expiry = isAbsolute ? Expiry.At(milliseconds) : Expiry.After(milliseconds);
        return null;
    }
}
