using AkkaKv.Server.Commands.Scaling;

namespace AkkaKv.Server.Tests.Commands.Scaling;

public sealed class ScaleProgressTests
{
    [Fact]
    public void Timeout_runs_from_the_first_failure_after_the_last_completed_step()
    {
        var clock = new TestClock();
        var progress = new ScaleProgress(TextWriter.Null, clock);
        progress.RecordFailure();
        progress.Achieved("A shard has joined.");
        clock.Advance(TimeSpan.FromHours(1)); // Its slots are being copied.

        Assert.Equal(TimeSpan.Zero, progress.RecordFailure());
        clock.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(TimeSpan.FromSeconds(5), progress.RecordFailure());
    }
}
