using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Core.Replication;

/// <summary>How far eviction lags behind writes, beyond the lag that is allowed. Negative values are room.</summary>
/// <param name="Max">The memory limit.</param>
/// <param name="Applied">The backlog in bytes, counting only applied entries.</param>
/// <param name="Expected">The backlog if every server has as many bytes of requests in flight as this one.</param>
/// <param name="Servers">The number of servers, which share the room.</param>
internal readonly record struct EvictionBacklog(long Max, long Applied, long Expected, int Servers);

/// <summary>
/// The requests that need memory and wait for eviction to catch up (rule R23). They leave in order of arrival, and have not been sent.
/// All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class EvictionQueue(ReplicationSettings settings, ProtocolRules rules)
{
    private readonly WaitingRequests _waiting = new();

    /// <summary>
    /// While there is a backlog, the level to which released requests may refill it; otherwise null. It only falls. After the limit was
    /// lowered by gigabytes, writes thus continue at half the speed of eviction instead of waiting for its end.
    /// </summary>
    private long? _ceiling;
    private long _max;

    /// <summary>The smallest backlog since a request was last released.</summary>
    private long _lowest;

    /// <summary>The bytes of requests that may still be released, less one; negative if none may.</summary>
    private long _room = -1;
    private Instant _deadline = Instant.LongAgo;

    public int Count => _waiting.Count;

    /// <summary>Whether <see cref="Advance"/> has nothing to do.</summary>
    public bool IsIdle => Count == 0 && _ceiling is null;

    /// <summary>The time at which the waiting requests fail, unless the backlog shrinks.</summary>
    public Instant Deadline => Count == 0 ? Instant.Never : _deadline;

    /// <summary>Returns true while a request may be later than its timeout because it has waited here.</summary>
    public bool IsDelaying(Instant now) => now < _deadline;

    /// <summary>Takes a request that must wait, or refuses it if too many do. Returns false if it may be sent now.</summary>
    public bool TryHold(ClientRequest request, EvictionBacklog backlog, Instant now)
    {
        // As in the forwarder, short requests overtake long ones.
        var length = request.Commands.Length;
        var isBehind = backlog.Applied > 0 || (length > Limits.ShortRequestBytesMax && (Count > 0 || backlog.Expected > 0));
        if (!rules.WaitsForEviction(isBehind) || !MayGrow(request.Commands.Span)) return false;
        if (Count == 0)
        {
            (_lowest, _deadline) = (backlog.Expected, now + settings.RequestTimeout);
        }
        else if (Count >= Limits.PendingRequestsMax || _waiting.Bytes + length > settings.LongRequestBytesMax)
        {
            request.Sink.OnReply(new ClientReply(ReplyStatus.Busy, default));
            return true;
        }

        _waiting.Add(request);
        return true;
    }

    /// <summary>Decides how much <see cref="TryRelease"/> returns.</summary>
    /// <param name="backlog">The current backlog; null if eviction cannot help, so that no request should wait any longer.</param>
    public void Advance(EvictionBacklog? backlog, Instant now)
    {
        if (backlog is not var (max, _, expected, servers))
        {
            (_ceiling, _room) = (null, long.MaxValue);
            return;
        }

        if (max != _max) (_max, _ceiling, _lowest) = (max, null, long.MaxValue);
        if (Count > 0 && expected < _lowest) (_lowest, _deadline) = (expected, now + settings.RequestTimeout);
        _room = -1;
        if (expected <= 0)
        {
            (_ceiling, _room) = (null, -expected / servers);
        }
        else if (_ceiling is not { } ceiling)
        {
            _ceiling = expected;
        }
        else if (expected < ceiling && Count > 0)
        {
            var half = (ceiling - expected) / 2;
            (_ceiling, _room) = (expected + half, half / servers);
        }
    }

    /// <summary>Returns the next request that may be sent. The last may exceed the room, so that any size gets its turn.</summary>
    public bool TryRelease(Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = Count > 0 && _room >= 0 ? _waiting.Take() : null;
        if (request is null) return false;
        _room -= request.Commands.Length;
        (_lowest, _deadline) = (long.MaxValue, now + settings.RequestTimeout);
        return true;
    }

    /// <summary>Refuses the requests that contain a command with one of the flags, and returns their number.</summary>
    public int Refuse(CommandFlags flags, ReplyStatus status) =>
        _waiting.Refuse(request => new OperationReader().AnyIs(request.Commands.Span, flags), status);

    public void FailAll(bool majorityReachable) =>
        _waiting.Refuse(static _ => true, majorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas);

    private static bool MayGrow(ReadOnlySpan<byte> commands)
    {
        for (var reader = new OperationReader(); reader.TryRead(ref commands, out var command);)
            if (MayGrow(command)) return true;
        return false;
    }

    /// <summary>A lock does not wait, because a late renewal loses it.</summary>
    private static bool MayGrow(in OperationFrame command) => command.Operation switch
    {
        Transaction => MayGrow(Transaction.CommandsOf(command.Arguments)),
        ScriptEnvelope => MayGrow(ScriptEnvelope.ScriptIn(command.Arguments)),
        ScriptOperation script => script.Is(CommandFlags.Write) && !LockScripts.IsLockCommand(script, command.Arguments),
        var other => other.Is(CommandFlags.DenyOutOfMemory),
    };
}
