using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class StalledReadDetectorTests
{
    [Theory]
    [InlineData(1, 5, 1, true)]
    [InlineData(1, 9, 5, true)]
    [InlineData(1, 9, 1, false)]
    [InlineData(1, 5, 0, false)]
    [InlineData(0, 6, 1, false)]
    public void Reads_are_stalled_if_none_ends_within_the_timeout(int runningBefore, long begun, int running, bool isStalled)
    {
        var (detector, start) = (new StalledReadDetector(), default(Instant));

        Assert.False(detector.IsStalled(begun: 5, runningBefore, start));
        Assert.Equal(isStalled, detector.IsStalled(begun, running, start + StalledReadDetector.Timeout));
    }
}
