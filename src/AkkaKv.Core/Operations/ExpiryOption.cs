using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>The times that SET, GETEX and their relatives take; those of keys must lie after zero, those of fields may be zero.</summary>
internal static class ExpiryOption
{
    public const string Syntax = "EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds";

    /// <summary>Reads EX, PX, EXAT or PXAT at <paramref name="index"/> and its number behind it.</summary>
    /// <param name="command">The command's name for the error about times that make no sense.</param>
    /// <param name="expiry">The expiry, when one stands there and makes sense.</param>
    /// <param name="error">Why it does not; null when it does, and when no such option stands there.</param>
    /// <param name="isOfField">The time is for fields of a hash.</param>
    /// <returns>True when one of the four words stands there, right or wrong; two arguments belong to it.</returns>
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

    /// <summary>Reads the number alone.</summary>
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
