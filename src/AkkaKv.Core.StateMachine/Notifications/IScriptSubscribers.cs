namespace AkkaKv.Core;

/// <summary>
/// The pub/sub subscribers of one server. Every replica runs every script, so each delivers published messages to its local subscribers.
/// Members are called on the replica's thread, and must be fast, must not throw and must not call back.
/// </summary>
internal interface IScriptSubscribers
{
    /// <summary>
    /// Returns true if a channel may have subscribers. The result differs between servers, so it is never exposed to a script.
    /// </summary>
    bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel);

    /// <summary>Delivers, in order, the messages that the scripts of an applied entry published, if subscribed or forwarded.</summary>
    void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages);

    /// <summary>Called for every applied entry, after <see cref="OnPublished"/>.</summary>
    void OnApplied(LogIndex index)
    {
    }
}

/// <summary>A message that a script has published.</summary>
/// <param name="IsSharded">True for a shard channel.</param>
/// <param name="Channel">The channel, which must not be modified.</param>
/// <param name="Content">The payload, which must not be modified.</param>
/// <param name="IsForwarded">True at the one server that sends the message to the other shards: the origin of the script.</param>
internal readonly record struct ScriptMessage(bool IsSharded, byte[] Channel, byte[] Content, bool IsForwarded);
