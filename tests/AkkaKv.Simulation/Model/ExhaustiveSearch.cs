using System.Diagnostics;

namespace AkkaKv.Simulation.Model;

/// <summary>The limits at which a search stops.</summary>
/// <param name="Time">The maximum duration.</param>
/// <param name="Bytes">The approximate maximum memory use.</param>
internal sealed record SearchLimits(TimeSpan Time, long Bytes)
{
    public static SearchLimits None { get; } = new(TimeSpan.MaxValue, long.MaxValue);
}

/// <summary>The result of a search.</summary>
/// <param name="Violation">The violated invariant; null if there is none.</param>
/// <param name="Schedule">The steps from the initial state to the violation.</param>
/// <param name="IsComplete">Whether every state within the bounds was visited.</param>
internal sealed record SearchResult(
    IModel Model, string? Violation, IReadOnlyList<ModelStep> Schedule, bool IsComplete, long States, long Transitions, int Depth,
    TimeSpan Elapsed)
{
    /// <summary>Formats the result. For a violation, this includes the schedule and its final state.</summary>
    public override string ToString()
    {
        var outcome = Violation is not null ? $"{Violation} after {Schedule.Count} steps"
            : IsComplete ? "no violation, searched to completion" : "no violation so far, search not complete";
        var text = $"{Model}\n{outcome}: {States:N0} states, {Transitions:N0} transitions, depth {Depth}, {Elapsed.TotalSeconds:F1} s";
        if (Violation is null) return text;

        var state = Model.Initial();
        var number = 0;
        foreach (var step in Schedule)
        {
            text += $"\n{++number,4}. {step}";
            Model.TryStep(state, step);
        }

        return $"{text}\n{Model.Describe(state)}";
    }
}

/// <summary>Visits every state within the bounds, breadth first, so that a violation is found by a shortest schedule.</summary>
internal sealed class ExhaustiveSearch(IModel model, SearchLimits limits, Action<SearchResult>? progress = null)
{
    private readonly StateSet _seen = new();
    private readonly Frontier _frontier = new(model.Initial().Length);
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private long _transitions;
    private int _depth;

    public SearchResult Run()
    {
        var current = model.Initial();
        var next = new byte[current.Length];
        _seen.Add(StateSet.Fingerprint(current), -1);
        _frontier.Push(current);

        var levelEnd = 1;
        var nextReport = TimeSpan.FromSeconds(10);
        for (var id = 0; id < _seen.Count; id++)
        {
            if (id == levelEnd)
            {
                _depth++;
                levelEnd = _seen.Count;
            }

            _frontier.Pop(current);
            if (Expand(id, current, next) is { } violation) return Result(violation, PathTo(id, next), isComplete: false);
            if ((id & 0xFFF) != 0) continue;
            if (limits.Time < _watch.Elapsed || limits.Bytes < _seen.Bytes + _frontier.Bytes) return Result(null, [], isComplete: false);
            if (_watch.Elapsed < nextReport) continue;
            nextReport = _watch.Elapsed + TimeSpan.FromSeconds(10);
            progress?.Invoke(Result(null, [], isComplete: false));
        }

        return Result(null, [], isComplete: true);
    }

    /// <summary>Takes every enabled step. If a successor violates an invariant, it is left in <paramref name="next"/>.</summary>
    private string? Expand(int id, byte[] current, byte[] next)
    {
        current.AsSpan().CopyTo(next);
        foreach (var step in model.StepsFrom(current))
        {
            if (!model.TryStep(next, step)) continue;
            _transitions++;
            if (_seen.Add(StateSet.Fingerprint(next), id))
            {
                if (model.FindViolation(next) is { } violation) return violation;
                _frontier.Push(next);
            }

            current.AsSpan().CopyTo(next);
        }

        return null;
    }

    /// <summary>Reconstructs a schedule by replaying it, because only the fingerprints of the intermediate states are stored.</summary>
    private List<ModelStep> PathTo(int last, byte[] violating)
    {
        var ids = new Stack<int>();
        for (var id = last; id > 0; id = _seen.Parent(id)) ids.Push(id);

        var schedule = new List<ModelStep>();
        var state = model.Initial();
        foreach (var id in ids) schedule.Add(StepTo(state, _seen[id]));
        schedule.Add(StepTo(state, StateSet.Fingerprint(violating)));
        return schedule;
    }

    private ModelStep StepTo(byte[] state, UInt128 fingerprint)
    {
        var next = new byte[state.Length];
        foreach (var step in model.StepsFrom(state))
        {
            state.CopyTo(next, 0);
            if (!model.TryStep(next, step) || StateSet.Fingerprint(next) != fingerprint) continue;
            next.CopyTo(state, 0);
            return step;
        }

        throw new UnreachableException("A state has no step from its parent.");
    }

    private SearchResult Result(string? violation, IReadOnlyList<ModelStep> schedule, bool isComplete) =>
        new(model, violation, schedule, isComplete, _seen.Count, _transitions, _depth, _watch.Elapsed);

    /// <summary>The FIFO queue of states that have not been expanded yet.</summary>
    private sealed class Frontier(int stateSize)
    {
        private const int ChunkStates = 1 << 12;

        private readonly Queue<byte[]> _chunks = new();
        private byte[] _last = [];
        private int _read;
        private int _written;

        public long Bytes => (long)_chunks.Count * ChunkStates * stateSize;

        public void Push(byte[] state)
        {
            if (_written % ChunkStates == 0) _chunks.Enqueue(_last = new byte[ChunkStates * stateSize]);
            state.CopyTo(_last, _written++ % ChunkStates * stateSize);
        }

        public void Pop(byte[] state)
        {
            Array.Copy(_chunks.Peek(), _read++ % ChunkStates * stateSize, state, 0, stateSize);
            if (_read % ChunkStates == 0) _chunks.Dequeue();
        }
    }
}
