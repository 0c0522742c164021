namespace AkkaKv.Core;

/// <summary>The kind of payload of a log entry.</summary>
public enum EntryKind : byte
{
    /// <summary>The first entry of an epoch: it carries the registry of storage ids and no request.</summary>
    Barrier = 1,

    /// <summary>
    /// Requests logged by a version without entry budgets. Clients have seen their results, so they are executed with a much larger budget.
    /// They use the legacy per-command encoding.
    /// </summary>
    UnboundedRequests = 2,

    /// <summary>Consecutive requests in the format of <c>RequestCodec</c>.</summary>
    Requests = 3,
}

/// <summary>An entry of the replicated log. It is immutable, so several threads may log, send and apply the same object.</summary>
/// <param name="position">The index of the entry and the epoch of the leader that created it, which never changes.</param>
/// <param name="timestamp">The cluster time in Unix milliseconds, never less than that of the previous entry (rule R14).</param>
/// <param name="kind">The kind of payload.</param>
/// <param name="payload">The payload, which must not be modified.</param>
public sealed class Entry(LogPosition position, long timestamp, EntryKind kind, ReadOnlyMemory<byte> payload)
{
    public LogPosition Position { get; } = position;

    public long Timestamp { get; } = timestamp;

    [Obsolete("Use Timestamp.")]
    public long Stamp => Timestamp;

    public EntryKind Kind { get; } = kind;

    public ReadOnlyMemory<byte> Payload { get; } = payload;

    public LogIndex Index => Position.Index;

    public Epoch Epoch => Position.Epoch;

    /// <summary>The length of the encoded entry, see <see cref="EntryCodec"/>.</summary>
    public int EncodedLength => EntryCodec.HeaderBytes + Payload.Length;

    public override string ToString() => $"{Position} {Kind} {Payload.Length} B";
}
