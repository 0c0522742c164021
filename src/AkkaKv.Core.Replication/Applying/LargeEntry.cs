using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A committed entry with a large command, which the host executes off the replication thread (rule R27). Its results are held until the
/// replica's thread completes it.
/// </summary>
internal sealed class LargeEntry : ILargeWork
{
    private readonly KeyValueState _state;
    private readonly Entry _entry;
    private readonly HeldResults _results = new();

    public LargeEntry(KeyValueState state, Entry entry, IResultSink origins)
    {
        (_state, _entry) = (state, entry);
        PooledBuffer.Retain(entry.Payload);
        for (var payload = entry.Payload.Span; RequestCodec.TryRead(ref payload, out var request);)
            _results.Origins[(request.SessionId, request.Sequence)] = origins.OriginOf(request.SessionId, request.Sequence);
    }

    /// <summary>True if the first large command of the entry is the commit of an upload (rule R28).</summary>
    public bool IsUpload { get; init; }

    public void Execute() => _state.Execute(_entry, _results);

    public void Complete(IResultSink sink)
    {
        foreach (var (session, hasAddedData, wasTurnedAway) in _results.EvictionDemands)
            sink.OnEvictionDemand(session, hasAddedData, wasTurnedAway);
        foreach (var held in _results.All) sink.OnResult(held.SessionId, held.Sequence, held.Outcome, held.Results, held.Work);
        _state.Publish(_entry);
        PooledBuffer.Release(_entry.Payload);
    }

    private readonly record struct Result(long SessionId, long Sequence, RequestOutcome Outcome, ReadOnlyMemory<byte> Results, long Work);

    private sealed class HeldResults : IResultSink
    {
        public Dictionary<(long SessionId, long Sequence), IClientReplySink?> Origins { get; } = [];

        public List<Result> All { get; } = [];

        public List<(long SessionId, bool HasAddedData, bool WasTurnedAway)> EvictionDemands { get; } = [];

        public void OnEvictionDemand(long sessionId, bool hasAddedData, bool wasTurnedAway) =>
            EvictionDemands.Add((sessionId, hasAddedData, wasTurnedAway));

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
            All.Add(new Result(sessionId, sequence, outcome, results, work));

        public IClientReplySink? OriginOf(long sessionId, long sequence) => Origins[(sessionId, sequence)];
    }
}
