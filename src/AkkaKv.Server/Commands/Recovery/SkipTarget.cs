using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>A value of <c>--skip</c>.</summary>
/// <param name="Number">The command's number in the entry; null for its only command.</param>
internal readonly record struct SkipTarget(LogIndex Entry, int? Number)
{
    /// <exception cref="ConfigurationProblemException">The text is neither ENTRY nor ENTRY.COMMAND.</exception>
    public static SkipTarget Parse(string text)
    {
        var parts = text.Split('.', 2);
        var number = 0;
        return long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var entry) && entry > 0
            && (parts.Length == 1 || int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out number))
            ? new SkipTarget(new LogIndex(entry), parts.Length == 1 ? null : number)
            : throw new ConfigurationProblemException($"--skip: '{text}' is neither an entry nor a command of one (examples: 212, 212.3)");
    }

    public static SkipTarget Of(CommandPosition position) => new(position.Index, position.Number);

    public bool Names(CommandPosition position) => Entry == position.Index && (Number ?? position.Number) == position.Number;

    public override string ToString() => Number is null ? $"{Entry.Value}" : $"{Entry.Value}.{Number}";
}
