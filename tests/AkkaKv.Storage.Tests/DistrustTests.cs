namespace AkkaKv.Storage.Tests;

/// <summary>Storage that was rolled back has no detectable damage, so the leader's verdict must be persisted (hazard H33).</summary>
public sealed class DistrustTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Distrusted_storage_is_refused_with_its_reason_until_it_is_quarantined()
    {
        using (var storage = Records.Open(_disk)) storage.MarkDistrusted("rolled back");
        _disk.LosePower(PowerLoss.LosesAll);
        for (var start = 1; start <= 2; start++)
        {
            var refusal = Assert.Throws<DamagedDataException>(() => Records.Open(_disk));
            Assert.Contains("rolled back", refusal.Message, StringComparison.Ordinal);
        }

        using (var uninitialized = ReplicaStorage.Open(_disk, Records.Options with { DiscardDamagedInto = "damaged-1" }))
            Assert.Equal("damaged-1", uninitialized.DiscardedInto);
        using var again = Records.Open(_disk);
        Assert.Null(again.DiscardedInto);
    }

    [Fact]
    public void Reason_is_returned_even_when_the_disk_is_too_full_for_the_marker()
    {
        using var storage = Records.Open(_disk);
        _disk.CapacityBytes = 0;
        Assert.Contains("rolled back", storage.MarkDistrusted("rolled back").Message, StringComparison.Ordinal);
    }
}
