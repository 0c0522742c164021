using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Hosting;

/// <summary>Logs the outcome of each move that this server's agent drives.</summary>
internal sealed class MoveLog(ILoggingAdapter log)
{
    /// <summary>A longer list of slots is logged as their number.</summary>
    private const int SlotsLengthMax = 60;

    private OutgoingMove? _last;
    private Instant _begunAt;
    private string _loggedProblem = "";

    /// <summary>Called with the state before each step of the agent.</summary>
    public void Observe(ShardState shard, Instant now)
    {
        if (shard.Outgoing is not { } move || (move.Number, move.Phase) == (_last?.Number, _last?.Phase)) return;
        var wasRunning = move.Number == _last?.Number;
        _last = move;
        if (!wasRunning)
        {
            _begunAt = now;
        }
        else if (move.Phase == MovePhase.Released)
        {
            _loggedProblem = "";
            log.Info("Moved {0} to shard {1} in {2:F0} ms", Describe(move.Slots), move.Target, (now - _begunAt).TotalMilliseconds);
        }
        else if (move.Phase == MovePhase.Aborted && shard.Problem.Length > 0 && shard.Problem != _loggedProblem)
        {
            _loggedProblem = shard.Problem;
            log.Warning(
                "The move of {0} to shard {1} was aborted, and will be retried: {2}", Describe(move.Slots), move.Target, shard.Problem);
        }
    }

    private static string Describe(SlotSet slots) => slots.Count == 1 ? $"slot {slots}"
        : slots.ToString() is { Length: <= SlotsLengthMax } text ? $"slots {text}"
        : $"{slots.Count} slots";
}
