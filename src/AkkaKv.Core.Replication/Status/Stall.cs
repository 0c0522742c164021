namespace AkkaKv.Core;

/// <summary>A thread of a server whose steps are all short. Recovery, snapshots and large commands run on other threads.</summary>
internal enum WatchedThread : byte
{
    Replication,
    ClientLoop,
    LogWriter,
}

/// <summary>The time that a thread has spent in its current step. Waiting for work or for other servers does not count.</summary>
internal readonly record struct Stall(WatchedThread Of, TimeSpan Duration)
{
    public static Stall Longer(Stall first, Stall second) => second.Duration > first.Duration ? second : first;
}
