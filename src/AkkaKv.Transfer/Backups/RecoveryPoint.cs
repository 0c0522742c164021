using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>The value of <c>--until</c>: a time, a log index or an id of the change stream. A backup holds nothing later.</summary>
/// <param name="IdPart">The second part of an id, which names the last command within the entry at <paramref name="Index"/>.</param>
internal readonly record struct RecoveryPoint(long Index = long.MaxValue, long Timestamp = long.MaxValue, ulong? IdPart = null)
{
    /// <summary>The option as it was given, for messages.</summary>
    public string? Text { get; init; }

    public static RecoveryPoint End => new(Index: long.MaxValue);

    public bool IsTime => Timestamp != long.MaxValue;

    public bool IsIndex => Index != long.MaxValue;

    /// <param name="text">Null or "end" for the end of the log.</param>
    /// <exception cref="IOException">The text has none of the forms.</exception>
    public static RecoveryPoint Parse(string? text) => text?.Split('-') switch
    {
        null or ["end"] => End,
        [var entry] when TryParse(entry, out var index) => new(index),

        // This precedes the times, because .NET would read the id 2030-1 as a month. No id is written like 2030-01.
        [var entry, not ['0', _, ..] and var command] when TryParse(entry, out var index) && TryParse(command, out var part) =>
            new(index, IdPart: (ulong)part),
        _ when DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time) =>
            new(Timestamp: time.ToUnixTimeMilliseconds()),
        _ => throw new IOException(
            $"--until: '{text}' is neither a time (2030-01-31T14:30:00Z, 14:30) nor a log index (48212) nor the id of a change (48212-0)."),
    };

    /// <summary>Returns false for an entry that begins after this point.</summary>
    public bool Reaches(LogIndex index, long timestamp) => index.Value <= Index && timestamp <= Timestamp;

    /// <summary>Returns true if the last entry of a state has a change after this point. An entry cannot be applied in part.</summary>
    public bool IsInsideLastEntryOf(KeyValueState state) =>
        IdPart is { } part && state.Outcomes.Last is var last && last.Index.Value == Index && (ulong)last.Number > ChangeIds.NumberIn(part);

    /// <summary>Returns true for the id of a change in another cluster's log.</summary>
    public bool IsForeignTo(KeyValueState state) => IdPart is { } part && new ChangeIds(state).HasForeignTag(part);

    /// <summary>Explains why a replay has ended before the entry that this point names, if it has.</summary>
    /// <param name="next">The first entry that is excluded.</param>
    public void ReportExcludedChange(KeyValueState state, Entry? next, TextWriter output)
    {
        if (next?.Index.Value != Index)
            return;
        var last = new ChangeIds(state).ToId(state.Outcomes.Last with { Index = next.Index });
        output.WriteLine(
            $"The change {Text} is excluded too: its entry has later changes, up to {last}, and is applied as a whole. --until {Index} "
            + "includes all of them.");
    }

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
