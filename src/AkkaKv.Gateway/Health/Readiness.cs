using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>Explains why one server is not ready, from its own problems and the <see cref="ClusterCondition"/>. Pure.</summary>
internal static class Readiness
{
    /// <summary>Stands in for <see cref="Explain"/> at a server of release 0.3.0 or earlier.</summary>
    public const string Unexplained = "this server is catching up, or has no leader. `akkakv status` says what to do";

    /// <summary>Returns why the server will not serve until an operator acts, and what to run; null if it needs no operator.</summary>
    public static string? OperatorReasonOf(ReplicaStatus status) =>
        !status.Ready && ClusterCondition.SeenBy(status) is { IsPermanent: true } condition ? AsClause(condition) : status.OperatorReason;

    /// <summary>Returns the cause and the next step for a server that is not ready, without a final full stop.</summary>
    public static string Explain(ReplicaStatus status, Stall stall = default)
    {
        if (status.LostFiles is { } lost)
            return $"this server acknowledges nothing, because {lost.Cause}. {lost.Advice.TrimEnd('.')}";
        if (OperatorReasonOf(status) is { } reason)
            return reason;
        if (status.Roster is not { } roster)
            return "this server is loading its data, or is stopping";
        if (status.Divergence != Divergence.None)
            return "this server's data differs from the majority's. See \"Diverged data\" in docs/troubleshoot.md";
        if (status.Mode == StoreMode.Blank && status.ClusterId != ClusterId.None)
            return $"the store's bootstrap has not ended, and needs all servers. Start any that is down, {ClusterCondition.EvenEmpty}";
        if (!status.HasServingLeader && ClusterCondition.SeenBy(status) is { Serves: false } condition)
            return AsClause(condition);
        if (status.Mode == StoreMode.Blank)
            return "this server has no data, and waits for its leader to copy it. If that lasts, see `akkakv status`";
        if (status.AwaitsFirstLevel)
            return "the store is new, and its leader is about to set the feature level";
        return Diagnosis.Of(status, stall, roster.IdOf).FirstOrDefault(problem => problem.Server == roster.IdOf(status.Id)) is { } own
            ? $"{own.Cause}. {own.Advice.TrimEnd('.')}"
            : "this server is catching up, or is stopping";
    }

    private static string AsClause(ClusterCondition condition) =>
        char.ToLowerInvariant(condition.Cause[0]) + condition.ToString()[1..^1];
}
