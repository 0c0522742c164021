namespace AkkaKv.Core.State;

/// <summary>A position in the change stream: a command in the log, or the end of an entry. The default precedes all others.</summary>
/// <param name="Index">The index of the entry.</param>
/// <param name="Number">The command's number within the entry, or <see cref="EndOfEntry"/>.</param>
internal readonly record struct CommandPosition(LogIndex Index, int Number)
{
    /// <summary>The number that stands for the position after all commands of an entry. Snapshots store it.</summary>
    public const int EndOfEntry = int.MaxValue;

    public bool IsEndOfEntry => Number == EndOfEntry;

    public static bool operator <(CommandPosition left, CommandPosition right) =>
        left.Index == right.Index ? left.Number < right.Number : left.Index < right.Index;

    public static bool operator >(CommandPosition left, CommandPosition right) => right < left;

    public static bool operator <=(CommandPosition left, CommandPosition right) => !(right < left);

    public static bool operator >=(CommandPosition left, CommandPosition right) => !(left < right);

    public static CommandPosition EndOf(LogIndex entry) => new(entry, EndOfEntry);
}
