using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>Consecutive atomic writes of one persistence id, which are stored together or not at all.</summary>
/// <param name="stream">The key of the persistence id's events.</param>
/// <param name="expected">The highest sequence number that the journal must have.</param>
internal sealed class AppendRequest(string persistenceId, CommandArgument stream, long expected)
{
    public string PersistenceId => persistenceId;

    public CommandArgument Stream => stream;

    public long Expected => expected;

    /// <summary>The highest sequence number afterwards. The actor does not reuse those of a rejected write, so they count too.</summary>
    public long Last { get; private set; }

    public List<EncodedEvent> Events { get; } = [];

    public AppendSize Size { get; private set; } = new(Entries: 1, stream.Bytes.Length);

    public void Add(EncodedEvent[] events, long last)
    {
        Events.AddRange(events);
        (Last, Size) = (last, Size + AppendSize.Of(events));
    }
}

internal sealed record EncodedEvent(long SequenceNr, byte[] Data, string[] Tags);

/// <summary>The load that writes put on a script.</summary>
/// <param name="Entries">One for each event, each of its tags, and each persistence id.</param>
internal readonly record struct AppendSize(long Entries, long Bytes)
{
    /// <summary>A script with more entries would delay the store's other writes by more than a few milliseconds.</summary>
    private const int EntriesMax = 1000;

    /// <summary>
    /// The least <c>max-value-size</c> that the plugins support. A server ends the connection at a value that is too long, so an event that
    /// may be too long must not share a script.
    /// </summary>
    private const int BytesMax = 64 * 1024;

    /// <summary>Whether writes of this size in total may share a script.</summary>
    public bool FitsOneScript => Entries <= EntriesMax && Bytes <= BytesMax;

    public static AppendSize Of(EncodedEvent[] events) =>
        new(events.Sum(static encoded => 1L + encoded.Tags.Length), events.Sum(static encoded => (long)encoded.Data.Length));

    public static AppendSize operator +(AppendSize left, AppendSize right) => new(left.Entries + right.Entries, left.Bytes + right.Bytes);
}
