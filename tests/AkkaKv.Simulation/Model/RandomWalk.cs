using System.Diagnostics;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// Runs random schedules, for bounds that are too large for an exhaustive search. Each step draws its kind first and its arguments second,
/// so that the many heartbeat deliveries do not crowd out the single takeover. The same seed gives the same walks.
/// </summary>
internal sealed class RandomWalk(Bounds bounds, ulong seed, int length, long stepsMax, TimeSpan time)
{
    private readonly Protocol _protocol = new(bounds);
    private readonly Prng _prng = new(seed);
    private readonly List<ModelStep> _schedule = [];
    private readonly List<ModelStep> _enabled = [];

    /// <returns>A result whose transitions are the steps taken, and whose states are the walks started.</returns>
    public SearchResult Run()
    {
        var watch = Stopwatch.StartNew();
        long walks = 0, steps = 0;
        var initial = _protocol.Initial();
        var state = new byte[initial.Length];
        var scratch = new byte[initial.Length];
        while (steps < stepsMax && watch.Elapsed < time)
        {
            walks++;
            _schedule.Clear();
            initial.CopyTo(state, 0);
            while (_schedule.Count < length && Draw(state, scratch) is { } step)
            {
                steps++;
                _schedule.Add(step);
                _protocol.TryStep(state, step);
                if (_protocol.FindViolation(_protocol.View(state)) is { } violation)
                    return new SearchResult(_protocol, violation, [.. _schedule], false, walks, steps, length, watch.Elapsed);
            }
        }

        return new SearchResult(_protocol, null, [], false, walks, steps, length, watch.Elapsed);
    }

    private ModelStep? Draw(byte[] state, byte[] scratch)
    {
        _enabled.Clear();
        var kinds = 0u;
        state.CopyTo(scratch, 0);
        foreach (var step in _protocol.Steps)
        {
            if (!_protocol.Try(_protocol.View(scratch), step)) continue;
            state.CopyTo(scratch, 0);
            _enabled.Add(step);
            kinds |= 1u << (int)step.Kind;
        }

        if (kinds == 0) return null;
        var chosen = _prng.Next(System.Numerics.BitOperations.PopCount(kinds));
        for (; chosen > 0; chosen--) kinds &= kinds - 1;
        var kind = (StepKind)System.Numerics.BitOperations.TrailingZeroCount(kinds);
        var candidates = _enabled.Count(step => step.Kind == kind);
        return _enabled.Where(step => step.Kind == kind).ElementAt(_prng.Next(candidates));
    }
}
