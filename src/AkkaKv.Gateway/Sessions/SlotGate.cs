using AkkaKv.Core.Sharding;

namespace AkkaKv.Gateway.Sessions;

/// <summary>What happens to a command whose slot is moving.</summary>
internal enum SlotVerdict : byte
{
    Proceed,

    /// <summary>The state may be outdated. The replica must catch up before the command starts over.</summary>
    Synchronize,

    /// <summary>The slot is changing its owner.</summary>
    Wait,

    /// <summary>The slot is still at the source of its move.</summary>
    Redirect,
}

/// <summary>
/// Holds back one client's commands for a moving slot (rule S1), before they take any route. Blocking commands, WATCH and shard channels
/// have no other check, and a write would enter the log in vain. Used on the loop's thread.
/// </summary>
internal sealed class SlotGate(WaitTimer timer)
{
    /// <summary>The longest interval between checks, in milliseconds. A short pause is checked more often.</summary>
    private const int PollMillisecondsMax = 20;

    /// <summary>A healthy hand-over takes less than this many milliseconds.</summary>
    private const int StalledAfterMilliseconds = 1000;

    private bool _isSynchronized;

    /// <summary>The pause in which a wait has timed out. Later commands do not wait for it, or the timeouts would add up.</summary>
    private (long? Outgoing, long? Incoming)? _timedOutIn;

    /// <summary>True if the current wait has lasted longer than a healthy hand-over.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>Decides on a command for a slot that the shard does not serve, and for which it does not redirect at once.</summary>
    /// <param name="touchesNoData">True if the command may proceed for as long as the shard owns the slot.</param>
    public SlotVerdict Decide(ShardState shard, int slot, bool touchesNoData)
    {
        if (touchesNoData && shard.Owns(slot))
            return SlotVerdict.Proceed;
        if (shard.AccessTo(slot) == SlotAccess.Paused)
            return SlotVerdict.Wait;

        // The source may have released the slot before this server has applied the seal, and a redirect would then go in a circle.
        var wasSynchronized = _isSynchronized;
        _isSynchronized = true;
        return wasSynchronized ? SlotVerdict.Redirect : SlotVerdict.Synchronize;
    }

    /// <summary>Returns when to check the slot again, or null if the client has waited for the whole timeout.</summary>
    public long? NextCheck(ShardState? shard, long now, TimeSpan timeout)
    {
        _isSynchronized = false;
        IsStalled = timer.Elapsed(WaitReason.Slot, now) >= StalledAfterMilliseconds;
        var pause = PauseOf(shard);
        var until = timer.NextCheck(new(WaitReason.Slot, CommandWait.TimeoutOf(timeout), IntervalMax: PollMillisecondsMax), now);
        if (until is null)
            _timedOutIn = pause;
        return _timedOutIn == pause ? null : until;
    }

    /// <summary>Notes that a command has its reply, has joined the write batch, or blocks.</summary>
    public void EndCommand()
    {
        _isSynchronized = false;
        timer.Stop(WaitReason.Slot);
    }

    /// <summary>Identifies a pause by the numbers of the moves that cause it.</summary>
    private static (long? Outgoing, long? Incoming) PauseOf(ShardState? shard)
    {
        long? outgoing = shard?.Outgoing is { Phase: MovePhase.Frozen } frozen ? frozen.Number : null;
        long? incoming = shard?.Incoming is { IsSealed: true } copy ? copy.Number : null;
        return (outgoing, incoming);
    }
}
