using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The subscriptions of this server's clients, and the delivery of messages to them.</summary>
internal sealed class Channels(ClientMemory memory)
{
    /// <summary>The <see cref="MatchCost"/> that an event loop may spend on one message, about 100 microseconds.</summary>
    public const int InlineMatchCostMax = 4096;

    /// <summary>
    /// The matching steps allowed per byte of channel name and pattern. Ordinary patterns need one or two; a pathological pattern exceeds
    /// the budget and matches nothing.
    /// </summary>
    private const int MatchStepsPerByte = 16;

    /// <summary>The estimated memory of a message that waits to be published, excluding its channel and content.</summary>
    private const long WaitingMessageBytes = 96;

    private readonly SubscriberTable<ClientState>[] _tables = [new(), new(), new()];

    public ClientMemory Memory => memory;

    public SubscriberTable<ClientState> this[ChannelKind kind] => _tables[(int)kind];

    /// <summary>Estimates the memory of a message that waits to be published.</summary>
    public static long EstimateBytes(byte[] channel, byte[] content) => WaitingMessageBytes + channel.Length + content.Length;

    /// <summary>Returns true if matching a name against all patterns is too slow for the event loop's thread.</summary>
    public bool IsMatchingExpensive(int nameBytes) => MatchCost(nameBytes) > InlineMatchCostMax;

    /// <summary>True if no client of this server subscribes to anything.</summary>
    public bool IsEmpty => Array.TrueForAll(_tables, static table => table.Names == 0);

    /// <summary>Estimates the cost of matching a name against all patterns, in matches of a short name.</summary>
    public long MatchCost(int nameBytes) =>
        (this[ChannelKind.Pattern].Names * (1L + (nameBytes / 64))) + (this[ChannelKind.Pattern].NameBytes / Glob.ShortPatternBytesMax);

    /// <summary>Counts the clients that subscribe to a channel by its name.</summary>
    public int CountSubscribers(ChannelKind kind, ReadOnlySpan<byte> channel) => this[kind].Find(channel)?.Count ?? 0;

    /// <summary>Counts the pattern subscriptions that match a channel.</summary>
    public int CountPatternSubscribers(ReadOnlySpan<byte> channel)
    {
        if (this[ChannelKind.Pattern].Names == 0)
            return 0;
        var count = 0;
        foreach (var pattern in this[ChannelKind.Pattern].All)
            count += IsMatch(pattern.Name, channel) ? pattern.Count : 0;
        return count;
    }

    /// <summary>Sends a message to the subscribers on this server.</summary>
    /// <returns>The number of deliveries. A client that subscribes both by name and by pattern counts twice.</returns>
    public int Publish(ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        var isShard = kind == ChannelKind.Shard;
        var receivers = 0;
        if (this[kind].Find(channel)?.Members is { Length: > 0 } members)
            receivers += Send(members, ClientMessage.Of(isShard ? "smessage" : "message", null, channel, content));
        if (isShard || this[ChannelKind.Pattern].Names == 0)
            return receivers;

        foreach (var pattern in this[ChannelKind.Pattern].All)
        {
            if (IsMatch(pattern.Name, channel) && Array.Exists(pattern.Members, static member => member.AcceptsMessages))
                receivers += Send(pattern.Members, ClientMessage.Of("pmessage", pattern.Name, channel, content));
        }

        return receivers;
    }

    /// <summary>Sends one message to several clients.</summary>
    public int Send(ReadOnlySpan<ClientState> members, ClientMessage message)
    {
        message.AddReference();
        memory.ChangeBuffers(0, message.Bytes);
        foreach (var member in members)
            member.EnqueueMessage(message);
        Release(message);
        memory.Evictor.EvictIfExceeded();
        return members.Length;
    }

    /// <summary>
    /// Disconnects the subscribers of all channels that have a prefix, and of patterns that may match one, because they missed messages.
    /// </summary>
    public void DisconnectSubscribers(ReadOnlySpan<byte> prefix)
    {
        foreach (var subscribers in _tables.SelectMany(static table => table.All))
        {
            var name = subscribers.Name.AsSpan();
            var literal = name.IndexOfAny("*?[\\"u8) is >= 0 and var end ? name[..end] : name;
            if (!literal.StartsWith(prefix) && !(literal.Length < name.Length && prefix.StartsWith(literal)))
                continue;
            foreach (var member in subscribers.Members)
                member.Drop("it missed messages that this server could not deliver");
        }
    }

    /// <summary>Releases one reference to a message, and its memory charge with the last one.</summary>
    public void Release(ClientMessage message)
    {
        if (message.Release())
            memory.ChangeBuffers(message.Bytes, 0);
    }

    /// <summary>Matches in a time that is linear in both lengths, because it runs on an event loop for any number of channels.</summary>
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> channel) =>
        GlobPattern.Match(pattern, channel, MatchStepsPerByte * (channel.Length + pattern.Length)) == GlobMatch.Yes;
}
