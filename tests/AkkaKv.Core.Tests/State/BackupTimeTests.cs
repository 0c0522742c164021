using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class BackupTimeTests
{
    private readonly TestLog _store = TestLog.AtLevel(FeatureLevel.V6);

    [Fact]
    public void Time_never_decreases_and_never_passes_that_of_the_store()
    {
        Assert.Equal("500", _store.Do("BACKUP", "RECORD", "500"));
        Assert.Equal("500", _store.Do("BACKUP", "RECORD", "400"));
        Assert.Equal($"{_store.Timestamp}", _store.Do("BACKUP", "RECORD", $"{long.MaxValue}"));
    }

    [Fact]
    public void Time_is_part_of_the_digest()
    {
        _store.Do("BACKUP", "RECORD", "500");
        var digest = StateDigest.Of(_store.State);

        _store.State.Parts.BackupTime.Value++;

        Assert.Equal("time of the last backup", digest.FindDifference(StateDigest.Of(_store.State)));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(900)]
    public void Time_survives_a_restore_a_flush_and_a_restart(int timeInBackup)
    {
        var source = TestLog.AtLevel(FeatureLevel.V6);
        source.Do("BACKUP", "RECORD", $"{timeInBackup}");
        source.Do("SET", "key", "value");
        _store.Do("BACKUP", "RECORD", "500");

        Assert.Equal("1", TestRestore.Of(source.State).RunOn(_store));
        _store.Do("FLUSHALL");
        _store.Reload();

        Assert.Equal(500, _store.State.Parts.BackupTime.Value);
    }

    [Theory]
    [InlineData(FeatureLevel.V6, "0100000000000000", true)]
    [InlineData(FeatureLevel.V5, "0100000000000000", false)]
    [InlineData(FeatureLevel.V6, "01000000", false)]
    [InlineData(FeatureLevel.V6, "0000000000000000", false)]
    [InlineData(FeatureLevel.V6, "FFFFFFFFFFFFFFFF", false)]
    public void Only_a_block_that_a_snapshot_can_have_loads(int level, string block, bool loads) =>
        Assert.Equal(loads, new TestLog().State.Parts.BackupTime.TryLoad(Convert.FromHexString(block), Features.At(level), new(1)));
}
