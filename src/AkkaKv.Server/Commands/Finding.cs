using AkkaKv.Gateway.Health;

namespace AkkaKv.Server.Commands;

/// <summary>The severity of a <see cref="Finding"/>.</summary>
internal enum Severity
{
    Good,

    /// <summary>The cluster works, but with a risk or a cost.</summary>
    Warning,

    /// <summary>Something does not work, or is about to fail.</summary>
    Problem,
}

/// <summary>The result of one check by <c>doctor</c>.</summary>
/// <param name="Message">What the check found.</param>
/// <param name="Advice">How to fix it; empty if the check passed.</param>
internal sealed record Finding(Severity Severity, string Message, string Advice = "")
{
    /// <summary>Returns null unless the whole cluster has a problem. Those of single servers have findings of their own.</summary>
    public static Finding? Of(ClusterCondition? condition) =>
        condition is { Serves: false } ? new(Severity.Problem, condition.Cause, condition.Advice) : null;

    public override string ToString() =>
        $"{Severity.ToString().ToLowerInvariant(),-8}{Message}{(Advice.Length == 0 ? "" : $"\n        {Advice}")}";
}
