namespace AkkaKv.Core.Replication;

/// <summary>Tells an operator why a <see cref="BootstrapGuard"/> keeps its server from serving, and what to run.</summary>
internal static class BootstrapReasons
{
    private const string Force = "run `akkakv init --force`";

    /// <summary>Returns null if the server bootstraps without an operator.</summary>
    public static string? Empty(BootstrapMode mode) => mode switch
    {
        BootstrapMode.OnInit =>
            "this server has no data, and bootstrap is off. For a new cluster, run `akkakv init`. An existing cluster refills the "
            + "server; if that cluster's servers have ever changed, restart this one with --join HOST:PORT, or set join",
        BootstrapMode.Joining =>
            "this server has no data, and waits for a cluster at the addresses that it is to join. For a new cluster, run `akkakv init`",
        _ => null,
    };

    public static string Discarded(bool hasPeers) => "this server has discarded its damaged data, and does not bootstrap an empty store. "
        + (hasPeers ? "It waits for the other servers to refill it" : "No other server has a copy")
        + "; `akkakv status` says what to do";

    public static string CannotJoin(string problem, Claim? claim) => $"this server has no data, and cannot join its cluster: {problem}"
        + (claim is null ? ". For a new cluster, run `akkakv init`" : "");

    public static string Claimed(Claim claim, BootstrapMode mode) => claim.Kind == ClaimKind.Join
        ? $"this server has no data, and waits to be added: {claim}. Run `akkakv member add`"
        : $"this server has no data, and does not bootstrap a new cluster because {claim}. To refill it from that cluster, restart it "
            + $"with {claim.JoinArguments}, or {(mode == BootstrapMode.Joining ? "check the addresses in" : "set")} join. To create a "
            + $"separate, empty cluster, {Force}"
            + (claim.Kind == ClaimKind.Shard ? "; `akkakv shard replace` can then put that in the place of a lost shard" : "");

    public static string Yielded(Claim claim) =>
        "this server has stopped serving: it bootstrapped a new cluster on an empty directory, but "
        + $"{claim.Describe("it or one of its peers")}. Its data is kept. "
        + $"To return it to that cluster, stop it, move its data directory aside, and start it with {claim.JoinArguments}. "
        + $"To serve its own data again, {Force}";
}
