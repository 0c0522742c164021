using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// A blocking command. The command itself never blocks: in the log, in a transaction and in a script it replies nil if it can do nothing.
/// The client's session blocks, and submits it again when one of its keys may have become ready.
/// </summary>
internal interface IBlockingCommand
{
    /// <summary>The type that a key must have to unblock the client.</summary>
    ItemType ReadyType { get; }

    /// <summary>The positions of the keys on which the client blocks.</summary>
    KeySpec BlockingKeys { get; }

    /// <summary>Returns the timeout in milliseconds: 0 for no limit, or null if the request does not block.</summary>
    /// <param name="arguments">A valid request.</param>
    long? TimeoutIn(RequestArguments arguments);

    /// <summary>True if every blocked client receives new data. Otherwise clients queue, because they consume it.</summary>
    bool WakesAllClients => false;

    /// <summary>True if blocked clients get an error when the key is deleted or changes its type.</summary>
    bool FailsIfKeyIsRemoved => false;

    /// <summary>
    /// Returns the name of the queue in which clients compete, such as a consumer group. It is empty if all clients that block on the type
    /// compete.
    /// </summary>
    ReadOnlySpan<byte> QueueNameIn(RequestArguments arguments) => default;

    /// <summary>
    /// Returns how many elements of a key are available, so that a blocked client retries only if those ahead of it cannot take them all. A
    /// state that can only give the client an error counts as available.
    /// </summary>
    /// <param name="arguments">The request.</param>
    /// <param name="key">The index among <see cref="BlockingKeys"/>.</param>
    /// <param name="item">The key's item at this server; null if it is absent.</param>
    /// <param name="state">This server's state, from which the change stream is read.</param>
    long CountAvailable(RequestArguments arguments, int key, Item? item, KeyValueState state) =>
        item?.Type == ReadyType ? item.ElementCount : 0;

    /// <summary>
    /// Returns true if an argument, such as <c>$</c>, refers to the state at the time of the request. See <see cref="ResolveRelativeIds"/>.
    /// </summary>
    bool HasRelativeIds(RequestArguments arguments) => false;

    /// <summary>Replaces such arguments with their current values, so that a retry has the same meaning.</summary>
    OwnedArguments ResolveRelativeIds(RequestArguments arguments, KeyValueState state, int database, LoadedValues? values = null) =>
        throw new NotSupportedException();
}

/// <summary>Parses the timeout argument of a blocking command.</summary>
internal static class BlockingTimeout
{
    /// <summary>Returns the error for an invalid number of seconds; otherwise null.</summary>
    public static string? Check(RequestArguments arguments, int index) =>
        !DecimalText.TryParse(arguments[index], out var seconds) ? "ERR timeout is not a float or out of range"
        : seconds < 0 ? "ERR timeout is negative"
        : seconds > long.MaxValue / 1000 ? "ERR timeout is out of range"
        : null;

    /// <summary>Returns the timeout in milliseconds. It is rounded up, because 0 means no limit.</summary>
    public static long Read(RequestArguments arguments, int index) =>
        DecimalText.TryParse(arguments[index], out var seconds) ? (long)decimal.Ceiling(seconds * 1000) : 0;
}
