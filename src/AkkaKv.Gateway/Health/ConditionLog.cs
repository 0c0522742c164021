using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Health;

/// <summary>Logs a <see cref="ClusterCondition"/> that lasts, and its end. Used on the gateway actor's thread.</summary>
internal sealed class ConditionLog(IReplicaView view, Func<ReplicaStatus, ClusterCondition> conditionOf, ILoggingAdapter log)
{
    /// <summary>A failover, and the start of a cluster, pass through several conditions in less time.</summary>
    private static readonly TimeSpan DurationMin = TimeSpan.FromSeconds(5);

    private ClusterCondition? _current;
    private ClusterCondition? _logged;
    private long _since;

    public void Check(long now)
    {
        var status = view.Status;
        var condition = conditionOf(status);
        if (condition != _current)
        {
            _current = condition;
            _since = now;
        }

        // A server that waits for an operator logs its own, more exact reason.
        var isExplained = status.Roster is null || (status.OperatorReason is not null && !condition.IsPermanent);
        if (isExplained || condition == _logged || now < Deadline.After(_since, DurationMin))
            return;
        if (!condition.Serves)
            log.Warning("{0}", condition);
        else if (_logged is { Serves: false })
            log.Info("{0}", condition.Cause);
        _logged = condition;
    }
}
