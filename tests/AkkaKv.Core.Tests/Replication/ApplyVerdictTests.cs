using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class ApplyVerdictTests
{
    private static readonly Instant Now = default(Instant) + TimeSpan.FromSeconds(10);
    private static readonly Instant Poll = Now + ApplyVerdict.PollInterval;
    private static readonly Instant Retry = Now + TimeSpan.FromSeconds(1);

    /// <summary>Each row adds a condition to those above it, and that one decides.</summary>
    private static readonly (Func<ApplyConditions, ApplyConditions> Add, ApplyVerdict Expected)[] Table =
    [
        (static none => none, new(ApplyWait.None)),
        (static known => known with { MayBlock = true }, new(ApplyWait.None, IsOffThread: true)),
        (static known => known with { ValuesMissingUntil = Retry }, new(ApplyWait.Values, Retry)),
        (static known => known with { ValuesMissingUntil = Instant.Never }, new(ApplyWait.Values, Instant.Never)),
        (static known => known with { AwaitsIndexFile = true }, new(ApplyWait.IndexFile, Poll)),
        (static known => known with { IsMaintenanceDue = true }, new(ApplyWait.Maintenance)),
        (static known => known with { ValuesExceedMemory = true }, new(ApplyWait.Checkpoint, Poll)),
        (static known => known with { ClientsExceedShare = true }, new(ApplyWait.Clients, Poll)),
        (static known => known with { SnapshotExceedsShare = true }, new(ApplyWait.Snapshot, Poll)),
        (static known => known with { LacksDiskSpace = true }, new(ApplyWait.DiskSpace, Poll)),
        (static known => known with { IsExecuting = true }, new(ApplyWait.Executing)),
    ];

    [Fact]
    public void The_reason_that_must_end_first_decides()
    {
        var conditions = default(ApplyConditions);
        foreach (var (add, expected) in Table)
        {
            conditions = add(conditions);
            Assert.Equal(expected, ApplyVerdict.Of(conditions, Now));
        }
    }

    [Fact]
    public void Each_reason_suffices_by_itself()
    {
        var waits = Array.FindAll(Table, static row => row.Expected.Waits);

        Assert.All(waits, static row => Assert.Equal(row.Expected, ApplyVerdict.Of(row.Add(default), Now)));
        Assert.Equal(Enum.GetValues<ApplyWait>()[1..], waits.Select(static row => row.Expected.Wait).Distinct().Order());
    }
}
