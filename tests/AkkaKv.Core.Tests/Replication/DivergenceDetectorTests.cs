using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

public sealed class DivergenceDetectorTests
{
    private readonly DivergenceDetector _detector = new();
    private long _applied;

    [Fact]
    public void A_replica_that_is_ahead_compares_its_earlier_checksum()
    {
        ApplyUpTo(10);

        _detector.OnAgreed(Sample(4));
        Assert.True(_detector.IsConfirmed);
        _detector.OnAgreed(Other(5));

        Assert.Equal(new ChecksumMismatch(new LogIndex(5), Sample(5).Checksum, Other(5).Checksum), _detector.Mismatch);
        Assert.False(_detector.IsConfirmed);
    }

    [Fact]
    public void A_replica_that_always_lags_compares_when_it_reaches_an_agreed_index()
    {
        for (var index = 1; index <= 10; index++)
        {
            Assert.Null(_detector.Mismatch);
            _detector.OnAgreed(Other(index + 9));
            ApplyUpTo(index);
        }

        Assert.Equal(new LogIndex(10), _detector.Mismatch?.Index);
    }

    [Fact]
    public void A_mismatch_ends_only_with_a_new_state_which_an_older_value_does_not_confirm()
    {
        ApplyUpTo(10);
        _detector.OnAgreed(Other(8));
        _detector.OnAgreed(Sample(3));
        Assert.NotNull(_detector.Mismatch);
        Assert.Null(_detector.VoteOn(new LogIndex(10)));

        _detector.Reset(new LogIndex(12), Sample(12).Checksum);
        _detector.OnAgreed(Sample(8));
        Assert.Equal((null, false), (_detector.Mismatch, _detector.IsConfirmed));

        _detector.OnAgreed(Sample(12));
        Assert.True(_detector.IsConfirmed);
    }

    [Fact]
    public void The_history_is_bounded_and_a_forgotten_index_raises_no_alarm()
    {
        ApplyUpTo(DivergenceDetector.HistoryMax + 1);

        _detector.OnAgreed(Other(1));

        Assert.Null(_detector.Mismatch);
        Assert.Equal(Sample(2), _detector.VoteOn(new LogIndex(1)));
    }

    private static ChecksumSample Sample(long index) => new(new LogIndex(index), new StateChecksum((ulong)index));

    private static ChecksumSample Other(long index) => new(new LogIndex(index), new StateChecksum(~(ulong)index));

    private void ApplyUpTo(long index)
    {
        while (_applied < index) _detector.OnApplied(new LogIndex(++_applied), Sample(_applied).Checksum);
    }
}
