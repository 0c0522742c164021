using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// An operation that clients can wait with. It never waits itself: in the log, in a transaction and in a script it does what can be done at
/// once, and answers null when that is nothing. The client's session waits, and sends it again when a change may have brought something.
/// </summary>
public interface IAwaiting
{
    /// <summary>What a key must come to hold.</summary>
    ItemType Awaited { get; }

    /// <summary>Where the keys stand that may come to hold it.</summary>
    KeyPlaces AwaitedKeys { get; }

    /// <summary>How long the client wants to wait, in milliseconds; 0 for ever, and null when it does not.</summary>
    /// <param name="arguments">Those of a request that was checked.</param>
    long? PatienceIn(RequestArguments arguments);

    /// <summary>True if all who wait get what comes. Otherwise they stand in line: what one of them takes the others do not get.</summary>
    bool IsForAll => false;

    /// <summary>True if it is an error when the key goes, or comes to hold another type: who waits is told.</summary>
    bool EndsWithKey => false;

    /// <summary>
    /// Those who take from each other have the same word here, such as the name of their group. Nothing where all who wait for the type do.
    /// </summary>
    ReadOnlySpan<byte> RivalsIn(RequestArguments arguments) => default;

    /// <summary>
    /// How much of what a key holds is for those who wait, so that each tries when there is more than those in front of him will take. What
    /// can be nothing but an error for them is something to try, too.
    /// </summary>
    /// <param name="arguments">The request.</param>
    /// <param name="key">Which of <see cref="AwaitedKeys"/> it is, from 0.</param>
    /// <param name="item">What it holds, as far as this server knows; null for nothing.</param>
    /// <param name="applied">The last entry of the log that it knows.</param>
    long OfferIn(RequestArguments arguments, int key, Item? item, LogIndex applied) => item?.Type == Awaited ? item.ElementCount : 0;

    /// <summary>True if something in the request means what there is when the command comes: see <see cref="Fix"/>.</summary>
    bool MeansNow(RequestArguments arguments) => false;

    /// <summary>The request as it has to be said later to mean what it means now.</summary>
    OwnedArguments Fix(RequestArguments arguments, KeyValueState state, int database) => throw new NotSupportedException();
}

/// <summary>Times to wait in requests.</summary>
internal static class Patience
{
    /// <summary>What is wrong with a number of seconds; null when it is good.</summary>
    public static string? Check(RequestArguments arguments, int at) =>
        !DecimalText.TryParse(arguments[at], out var seconds) ? "ERR timeout is not a float or out of range"
        : seconds < 0 ? "ERR timeout is negative"
        : seconds > long.MaxValue / 1000 ? "ERR timeout is out of range"
        : null;

    /// <summary>Milliseconds; what is less than one is one, as 0 would be for ever.</summary>
    public static long At(RequestArguments arguments, int at) =>
        DecimalText.TryParse(arguments[at], out var seconds) ? (long)decimal.Ceiling(seconds * 1000) : 0;
}
