using Akka.Actor;
using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>Appends and deletes the events of a journal.</summary>
internal sealed class JournalWriter(ExtendedActorSystem system, PluginSettings settings, JournalKeys keys)
{
    /// <summary>Atomic writes are combined into one script up to this size. A larger one would delay other writes.</summary>
    private const int RequestBytesMax = 256 * 1024;

    /// <summary>Atomic writes are combined into one script up to this many events, which an ordinary command can store.</summary>
    private const int RequestEventsMax = 500;

    /// <summary>Stores the atomic writes of one persistence id in order, and stops at the first that fails.</summary>
    /// <returns>For each write, the reason why it was rejected, or null if it was stored.</returns>
    public async Task<Exception?[]> AppendAsync(IReadOnlyList<AtomicWrite> writes, CancellationToken cancellation)
    {
        var rejections = new Exception?[writes.Count];
        var request = new Request(writes[0]);
        foreach (var (index, write) in writes.Index())
        {
            (var events, rejections[index]) = Encode(write);
            if (index > 0 && !request.CanTake(write, events))
            {
                await SendAsync(request, cancellation).ConfigureAwait(false);
                request = new Request(write);
            }

            // The actor does not reuse the sequence numbers of a rejected write, so they are recorded too.
            request.Add(write, events);
        }

        await SendAsync(request, cancellation).ConfigureAwait(false);
        return rejections;
    }

    /// <summary>Deletes the oldest events of a persistence id, together with their index entries.</summary>
    public Task DeleteAsync(StoredEvent[] oldest, CancellationToken cancellation)
    {
        var declared = new ScriptKeys(keys, [keys.Events(oldest[0].PersistenceId), keys.All]);
        List<CommandArgument> arguments = [oldest[^1].SequenceNr + 1];
        foreach (var stored in oldest)
            arguments.AddRange(stored.Offset, declared.Declare(stored.Record.Tags));
        return JournalScripts.Delete.RunAsync(settings.Store, declared.All, arguments, cancellation);
    }

    private static long SizeOf(EncodedEvent[] events) => events.Sum(static encoded => (long)encoded.Data.Length);

    private static InvalidOperationException Conflict(Request request, long highest) => new(
        $"The journal refused sequence number {request.First} of '{request.PersistenceId}', whose highest is {highest}. "
        + (highest >= request.First
            ? "Another incarnation of the actor has written events. Start the actor again to recover them."
            : "Start the actor again. If that does not help, its snapshot is newer than its events, as after a restore: delete it."));

    /// <summary>Returns the events of a write; or none, and the reason for its rejection.</summary>
    private (EncodedEvent[] Events, Exception? Rejection) Encode(AtomicWrite write)
    {
        EncodedEvent[] events;
        try
        {
            events =
            [
                .. from persistent in (IEnumerable<IPersistentRepresentation>)write.Payload
                   let record = EventRecord.Of(system, persistent)
                   select new EncodedEvent(persistent.SequenceNr, record.Encode(), record.Tags),
            ];
        }
        catch (Exception failure)
        {
            return ([], failure);
        }

        if (SizeOf(events) <= settings.WriteBytesMax)
            return (events, null);
        return ([], new ArgumentException(
            $"The write has {SizeOf(events)} bytes, but max-write-size is {settings.WriteBytesMax}. Persist less at once, or raise it."));
    }

    private async Task SendAsync(Request request, CancellationToken cancellation)
    {
        // By the token, the script recognizes a repetition of the write that it has stored last.
        var token = Guid.NewGuid().ToString("N");
        var declared = new ScriptKeys(keys, [keys.State, keys.Events(request.PersistenceId), keys.All, keys.Ids]);
        List<CommandArgument> arguments = [request.PersistenceId, token, request.First - 1, request.Last];
        foreach (var encoded in request.Events)
            arguments.AddRange(encoded.SequenceNr, encoded.Data, declared.Declare(encoded.Tags));

        var reply = await JournalScripts.Append.RunAsync(settings.Store, declared.All, arguments, cancellation).ConfigureAwait(false);
        if (JournalScripts.ItemsOf(reply, keys) is [var status, var highest] && status.AsString() == "conflict")
            throw Conflict(request, highest.AsInt64());
    }

    private sealed record EncodedEvent(long SequenceNr, byte[] Data, string[] Tags);

    /// <summary>Consecutive atomic writes that one script stores.</summary>
    private sealed class Request(AtomicWrite first)
    {
        private long _bytes;

        public string PersistenceId => first.PersistenceId;

        public long First => first.LowestSequenceNr;

        public long Last { get; private set; }

        public List<EncodedEvent> Events { get; } = [];

        public bool CanTake(AtomicWrite write, EncodedEvent[] events) => write.LowestSequenceNr == Last + 1
            && Events.Count + events.Length <= RequestEventsMax && _bytes + SizeOf(events) <= RequestBytesMax;

        public void Add(AtomicWrite write, EncodedEvent[] events)
        {
            Last = write.HighestSequenceNr;
            Events.AddRange(events);
            _bytes += SizeOf(events);
        }
    }
}
