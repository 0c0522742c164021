namespace AkkaKv.Server.Commands;

/// <summary>The leader's view of a server that cannot be queried from this machine.</summary>
internal enum UnreachedState
{
    /// <summary>The server that was asked has no leader, and therefore no view of its peers.</summary>
    Unknown,
    Down,
    Diverged,
    DiskStalled,
    CatchingUp,
    Replicating,
}

/// <summary>A member of the cluster that the command line does not name and that could not be queried.</summary>
/// <param name="Member">Its id and address.</param>
/// <param name="Reason">Why it could not be queried.</param>
/// <param name="State">The leader's view of it.</param>
internal sealed record UnreachedServer(ClusterMember Member, string Reason, UnreachedState State)
{
    /// <inheritdoc cref="ServerReport.IsRefusing"/>
    public bool IsRefusing { get; init; }

    public bool IsServing => State == UnreachedState.Replicating;

    /// <summary>The state in a few words, for a table.</summary>
    public string Summary => State switch
    {
        UnreachedState.Replicating => "seen by leader",
        UnreachedState.CatchingUp => "catching up",
        UnreachedState.Diverged => "diverged",
        UnreachedState.DiskStalled => "disk stalled",
        _ => "unreachable",
    };

    public string Description => State switch
    {
        UnreachedState.Replicating => $"{Member} is up to date according to the leader, but cannot be queried from here: {Reason}",
        UnreachedState.CatchingUp => $"{Member} is catching up according to the leader, and cannot be queried from here: {Reason}",
        UnreachedState.Diverged => $"{Member} has diverged according to the leader, and cannot be queried from here: {Reason}",
        UnreachedState.DiskStalled => $"{Member} has a stalled disk according to the leader, and cannot be queried from here: {Reason}",
        UnreachedState.Down => $"{Member} is unreachable: {Reason}; the leader cannot reach it either",
        _ => $"{Member} is unreachable: {Reason}",
    };
}
