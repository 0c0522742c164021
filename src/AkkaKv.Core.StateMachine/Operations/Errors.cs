using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Error texts that several commands share. Most are Redis's. They change only with a feature level (rule R22).</summary>
internal static class Errors
{
    public const string Syntax = "ERR syntax error";
    public const string NotAnInteger = "ERR value is not an integer or out of range";
    public const string NotAFloat = "ERR value is not a valid float";
    internal const string TooLarge = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
    internal const string WrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";
    internal const string SameObject = "ERR source and destination objects are the same";
    internal const string OutOfRange = "ERR value is out of range";
    internal const string OutOfSymmetricRange =
        "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
    internal const string Overflow = "ERR increment or decrement would overflow";
    internal const string NotFinite = "ERR increment would produce NaN or Infinity";
    internal const string NoSuchKey = "ERR no such key";

    /// <summary>Returns the error for an unknown subcommand, or for a known one with the wrong number of arguments.</summary>
    /// <param name="command">The command's name in lower case.</param>
    /// <param name="subcommands">The known subcommands in upper case.</param>
    public static string UnknownSubcommand(RequestArguments arguments, string command, params ReadOnlySpan<string> subcommands)
    {
        var name = BoundedText.Quote(arguments[1]);
        foreach (var subcommand in subcommands)
        {
            if (subcommand.Equals(name, StringComparison.OrdinalIgnoreCase))
                return WrongNumberOfArguments($"{command}|{name.ToLowerInvariant()}");
        }

        return $"ERR unknown subcommand '{name}'. Try {command.ToUpperInvariant()} HELP.";
    }

    /// <summary>Returns the error for invalid arguments of a subcommand.</summary>
    /// <param name="command">The command's name in upper case.</param>
    public static string SubcommandSyntax(RequestArguments arguments, string command) =>
        $"ERR unknown subcommand or wrong number of arguments for '{BoundedText.Quote(arguments[1])}'. Try {command} HELP.";

    /// <param name="what">The kind of argument: key, value or channel.</param>
    public static string TooLong(string what, int bytesMax) => $"ERR {what} is longer than the {bytesMax} bytes allowed";

    /// <summary>Returns the error for a command that some servers do not support yet.</summary>
    /// <param name="command">The command's name in lower case.</param>
    public static string NotYetSupported(string command) =>
        $"TRYAGAIN the cluster is being upgraded: '{command}' works as soon as all servers have the new version";

    /// <param name="command">The command's name in lower case.</param>
    internal static string InvalidExpiry(string command) => $"ERR invalid expire time in '{command}' command";

    /// <param name="command">The command's name in lower case.</param>
    public static string WrongNumberOfArguments(string command) => $"ERR wrong number of arguments for '{command}' command";
}
