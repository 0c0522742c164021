using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>Formats commands for SLOWLOG and MONITOR: truncated, and with passwords redacted.</summary>
internal static class RedactedArguments
{
    private static readonly byte[] Redacted = "(redacted)"u8.ToArray();

    /// <summary>Returns the arguments to display.</summary>
    /// <param name="bytesMax">The length at which an argument is truncated.</param>
    /// <param name="countMax">The maximum number of arguments; the last one summarizes any that are omitted.</param>
    public static byte[][] Of(CommandSpec command, RequestArguments arguments, int bytesMax, int countMax)
    {
        // A command decoded from the log has no name argument, and the arguments of EXEC are the whole encoded transaction.
        var commandName = (command.Parent ?? command.Name).ToUpperInvariant();
        var name = arguments[0].IsEmpty ? Encoding.ASCII.GetBytes(commandName) : arguments[0].ToArray();
        if (command == CommandTable.Exec)
            return [name];
        var shown = new byte[Math.Min(arguments.Count, countMax)][];
        shown[0] = Truncate(name, bytesMax);
        for (var i = 1; i < shown.Length; i++)
        {
            shown[i] = i + 1 == countMax && arguments.Count > countMax
                ? Encoding.ASCII.GetBytes($"... ({arguments.Count - i} more arguments)")
                : IsSecret(command, arguments, i) ? Redacted : Truncate(arguments[i], bytesMax);
        }

        return shown;
    }

    private static byte[] Truncate(ReadOnlySpan<byte> argument, int bytesMax) => argument.Length <= bytesMax ? argument.ToArray()
        : [.. argument[..bytesMax], .. Encoding.ASCII.GetBytes($"... ({argument.Length - bytesMax} more bytes)")];

    private static bool IsSecret(CommandSpec command, RequestArguments arguments, int i) => command.Name switch
    {
        "auth" => i > 0,
        "hello" => (i > 1 && arguments.Is(i - 1, "AUTH"u8)) || (i > 2 && arguments.Is(i - 2, "AUTH"u8)),
        "acl|setuser" or "acl|deluser" or "acl|load" => i > 1, // Their log form contains all users.
        "config|set" => i > 2 && i % 2 == 1 && BoundedText.Name(arguments[i - 1]).Contains("pass", StringComparison.OrdinalIgnoreCase),
        _ => false,
    };
}
