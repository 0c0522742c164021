namespace AkkaKv.Core.State;

/// <summary>The outcome of a request when its entry is applied (rule R9).</summary>
internal enum RequestOutcome : byte
{
    /// <summary>The request was executed now.</summary>
    Executed = 1,

    /// <summary>The request was executed earlier under the same sequence number, and its original results are returned.</summary>
    Repeated,

    /// <summary>The request was not executed, because its session has already acknowledged the reply.</summary>
    Stale,

    /// <summary>The request was not executed, because its session is unknown, closed or displaced.</summary>
    UnknownSession,

    /// <summary>
    /// No command was executed, because the slot of the first is changing its owner (rule S1). Only the <see cref="IResultSink"/> sees this
    /// outcome; the session and the checksum record <see cref="Executed"/> without results.
    /// </summary>
    SlotPaused,

    /// <summary>
    /// No command was executed, because the first must wait for eviction (rule R23). Like <see cref="SlotPaused"/> otherwise.
    /// </summary>
    WaitsForEviction,
}

/// <summary>
/// The sessions of the servers, with the results that a retry may still need. This part of the replicated state makes a request that is
/// logged twice take effect once. Only the last four sessions of each ordinal are retained, because older incarnations of a server have no
/// requests in flight.
/// </summary>
internal sealed class SessionTable
{
    /// <summary>The number of sessions retained per replica ordinal.</summary>
    public const int SessionsPerOrdinal = 4;

    private readonly Dictionary<long, Session> _byId = [];
    private long _memoryBytes;

    /// <summary>The last session id assigned. Ids are never reused.</summary>
    public long LastId { get; private set; }

    public UploadTable Uploads { get; } = new();

    /// <summary>The heap bytes of the retained results and the uploads. May be read from any thread.</summary>
    public long MemoryBytes => Volatile.Read(ref _memoryBytes) + Uploads.MemoryBytes;

    /// <summary>Returns the session id of a server incarnation, and creates the session if necessary.</summary>
    public long Open(ReplicaId ordinal, long incarnation)
    {
        var oldest = long.MaxValue;
        var count = 0;
        foreach (var session in _byId.Values)
        {
            if (session.Ordinal != ordinal) continue;
            if (session.Incarnation == incarnation) return session.Id;
            oldest = Math.Min(oldest, session.Id);
            count++;
        }

        if (count >= SessionsPerOrdinal) Close(oldest);
        LastId++;
        _byId.Add(LastId, new Session(this, LastId, ordinal, incarnation));
        return LastId;
    }

    public bool Close(long id)
    {
        if (!_byId.Remove(id, out var session)) return false;
        AddMemoryBytes(-session.MemoryBytes);
        Uploads.Drop(session);
        return true;
    }

    /// <summary>Closes the sessions of servers that are no longer members (M10). The order does not affect the result.</summary>
    public void CloseAllExcept(ReplicaSet members)
    {
        foreach (var session in _byId.Values.Where(session => !members.Contains(session.Ordinal)).ToList()) Close(session.Id);
    }

    public Session? Find(long id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns immutable copies of the sessions, ordered by id.</summary>
    public IReadOnlyList<SessionImage> ToImages() =>
        [.. _byId.Values.OrderBy(static session => session.Id).Select(static session => session.ToImage())];

    /// <summary>Returns the heap bytes of the results in earlier images that the table no longer has.</summary>
    public long DroppedBytesOf(IReadOnlyList<SessionImage> images)
    {
        var bytes = 0L;
        foreach (var image in images)
        {
            var session = Find(image.Id);
            foreach (var (sequence, results) in image.Results)
            {
                // A session discards its results in order.
                if (session?.TryGetResults(sequence, out var kept) == true && kept.Equals(results)) break;
                bytes += results.Length + HeapSize.Result;
            }
        }

        return bytes;
    }

    /// <summary>Restores the table from a snapshot.</summary>
    public void Restore(long lastId, IEnumerable<SessionImage> sessions)
    {
        LastId = lastId;
        _byId.Clear();
        foreach (var image in sessions) _byId.Add(image.Id, Session.From(this, image));
    }

    /// <summary>Adjusts <see cref="MemoryBytes"/> by a positive or negative amount.</summary>
    public void AddMemoryBytes(long bytes) => Volatile.Write(ref _memoryBytes, _memoryBytes + bytes);
}

/// <summary>The session of one incarnation of one server.</summary>
internal sealed class Session(SessionTable table, long id, ReplicaId ordinal, long incarnation)
{
    private readonly Dictionary<long, ReadOnlyMemory<byte>> _results = [];

    public long Id { get; } = id;

    public ReplicaId Ordinal { get; } = ordinal;

    public long Incarnation { get; } = incarnation;

    /// <summary>The low watermark: all lower sequence numbers were answered, and their results are discarded.</summary>
    public long Low { get; private set; }

    /// <summary>The total length of the retained results.</summary>
    public long ResultBytes { get; private set; }

    public long MemoryBytes => ResultBytes + (_results.Count * (long)HeapSize.Result);

    public static Session From(SessionTable table, SessionImage image)
    {
        var session = new Session(table, image.Id, image.Ordinal, image.Incarnation) { Low = image.Low };
        foreach (var (sequence, results) in image.Results) session.Record(sequence, results);
        return session;
    }

    public bool TryGetResults(long sequence, out ReadOnlyMemory<byte> results) => _results.TryGetValue(sequence, out results);

    public void Record(long sequence, ReadOnlyMemory<byte> results)
    {
        _results.Add(sequence, results);
        ResultBytes += results.Length;
        table.AddMemoryBytes(results.Length + HeapSize.Result);
    }

    /// <summary>Raises the low watermark and discards the results below it. A lower value is ignored.</summary>
    public void DiscardBelow(long low)
    {
        if (low <= Low) return;
        if (low - Low <= _results.Count)
        {
            for (var sequence = Low; sequence < low; sequence++) Remove(sequence);
        }
        else
        {
            // The dictionary's iteration order does not affect the result.
            foreach (var sequence in _results.Keys)
            {
                if (sequence < low) Remove(sequence);
            }
        }

        Low = low;
    }

    private void Remove(long sequence)
    {
        if (!_results.Remove(sequence, out var results)) return;
        ResultBytes -= results.Length;
        table.AddMemoryBytes(-results.Length - HeapSize.Result);
    }

    public SessionImage ToImage() => new(
        Id, Ordinal, Incarnation, Low, [.. _results.OrderBy(static pair => pair.Key).Select(static pair => (pair.Key, pair.Value))]);
}

/// <summary>An immutable copy of a session, with its results ordered by sequence number.</summary>
internal sealed record SessionImage(
    long Id, ReplicaId Ordinal, long Incarnation, long Low, IReadOnlyList<(long Sequence, ReadOnlyMemory<byte> Results)> Results);
