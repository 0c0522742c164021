using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>Errors that only the logs of earlier feature levels produce. Their texts are part of those levels, and never change.</summary>
internal static class LegacyErrors
{
    // Below level 3, which retries such commands as large ones. The decoders of RESTORE also report their limit with the first.
    public const string TooMuchWork = "ERR too much work for one command: others would have to wait";

    public const string TransactionTooLarge =
        "ERR the transaction asks for more than can be done at one moment; nothing of it was executed, do less at once";

    public const string ScriptTooLarge =
        "ERR the script asks for more than can be done at one moment; nothing of it was executed, do less at once";

    // Below level 4, where max-command-memory and max-memory replace these limits.
    public const string TooManyScripts = "ERR too many scripts are loaded; SCRIPT FLUSH forgets them";

    public const string TooManyFunctions = "ERR there are too many functions; FUNCTION DELETE removes a library";

    public static readonly string ScriptTooLong =
        string.Create(CultureInfo.InvariantCulture, $"ERR a script cannot have more than {Limits.OrdinaryScriptBytesMax} bytes");

    // Below level 6, which stages large commands and rewords the others.
    public const string StagedCommandTooLarge = "ERR it is too large for one log entry";

    public const string UsageInLog = "ERR every server counts uses by itself: ask outside of what writes";

    public const string ChangeLogIsReadOnly = "ERR akkakv:changes is the log of all changes; nobody else writes to it";

    public const string ChangeLogRead =
        "ERR akkakv:changes is the log of all changes; read it with XREAD or XRANGE, alone and outside of transactions";

    /// <summary>Returns the error for a command with too many arguments, below level 3, or below level 4 if it blocks.</summary>
    public static string TooManyArguments(int max) =>
        string.Create(CultureInfo.InvariantCulture, $"ERR more than the {max} arguments allowed here: others would have to wait");

    // Below level 8, which quotes only a prefix.
    public static string UnknownClaimOption(ReadOnlySpan<byte> option) =>
        BoundedText.Unbounded(option, "ERR Unrecognized XCLAIM option '", "'");
}
