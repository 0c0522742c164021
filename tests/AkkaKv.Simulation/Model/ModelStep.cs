namespace AkkaKv.Simulation.Model;

/// <summary>The kinds of step: a protocol handler that runs to completion, a clock tick, or a fault.</summary>
internal enum StepKind : byte
{
    Tick,
    Start,
    Promise,
    Adopt,
    Write,
    Replicate,
    Sync,
    Commit,
    SendHeartbeat,
    Heartbeat,
    Grant,
    Lease,
    Received,
    Revoke,
    Revoked,
    RevokeAnswer,
    Readmit,
    Read,
    Restart,
    LoseDisk,
    Seed,
    TakeOver,
    Wait,
}

/// <summary>One step of a schedule.</summary>
/// <param name="Kind">The kind of step.</param>
/// <param name="Epoch">The leader that acts or that sent the message; 0 if irrelevant.</param>
/// <param name="Replica">The replica concerned.</param>
/// <param name="Argument">An index, a heartbeat number or sets of ordinals, depending on the kind.</param>
internal readonly record struct ModelStep(StepKind Kind, int Epoch = 0, int Replica = 0, int Argument = 0)
{
    public override string ToString() => Kind switch
    {
        StepKind.Tick => "the clock advances by a tick",
        StepKind.Start => $"server {Replica} starts leader e{Epoch}, its own replica promises"
            + (Argument == 0 ? "" : $"; it knows that replica {Argument - 1} is uninitialized"),
        StepKind.Promise => $"replica {Replica} promises e{Epoch}",
        StepKind.Adopt => $"leader e{Epoch} adopts the best log of {{{Ordinals(Argument)}}} and appends its barrier",
        StepKind.Write => $"leader e{Epoch} appends a write",
        StepKind.Replicate => $"replica {Replica} accepts the log of e{Epoch} up to {Argument}",
        StepKind.Sync => $"replica {Replica} has synced its disk",
        StepKind.Commit => $"leader e{Epoch} commits up to {Argument}",
        StepKind.SendHeartbeat => $"leader e{Epoch} sends a heartbeat",
        StepKind.Heartbeat => $"replica {Replica} receives heartbeat {Argument} of e{Epoch} and acknowledges it",
        StepKind.Grant => $"leader e{Epoch} grants replica {Replica} a lease anchored at heartbeat {Argument}",
        StepKind.Lease => $"replica {Replica} gets the grant of heartbeat {Argument} of e{Epoch}",
        StepKind.Received => $"leader e{Epoch} learns what replica {Replica} received since its restart",
        StepKind.Revoke => $"leader e{Epoch} suspends replica {Replica} and sends a revoke",
        StepKind.Revoked => $"replica {Replica} receives the revoke of e{Epoch} and replies",
        StepKind.RevokeAnswer => $"leader e{Epoch} receives replica {Replica}'s reply to the revoke",
        StepKind.Readmit => $"leader e{Epoch} readmits replica {Replica}",
        StepKind.Read => $"leader e{Epoch} receives a read index request",
        StepKind.Restart => $"server {Replica} crashes and restarts",
        StepKind.LoseDisk => $"server {Replica} crashes and restarts without its disk",
        StepKind.Seed => $"leader e{Epoch} seeds replica {Replica}",
        StepKind.TakeOver =>
            $"server {Replica} leads e{Epoch} with promises of {{{Ordinals(Argument & 0xFF)}}}; "
            + $"its barrier has {new Voters(Argument >> 8)}",
        StepKind.Wait => $"leader e{Epoch} waits for older leases to expire",
        _ => Kind.ToString(),
    };

    public static string Ordinals(int set) => string.Join(',', Enumerable.Range(0, 8).Where(ordinal => (set >> ordinal & 1) != 0));
}
