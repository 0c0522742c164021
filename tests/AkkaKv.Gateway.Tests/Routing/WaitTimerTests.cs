using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tests.Routing;

public sealed class WaitTimerTests
{
    private const long Start = 7000;

    private static readonly CommandWait Disk = new(WaitReason.Disk, Timeout: 1000);

    private readonly WaitTimer _timer = new();

    [Theory]
    [InlineData(0, 1L)]
    [InlineData(80, 90L)]
    [InlineData(800, 850L)]
    [InlineData(990, 1000L)]
    [InlineData(1000, null)]
    public void Interval_grows_with_the_wait_until_the_timeout(long elapsed, long? next)
    {
        _timer.NextCheck(Disk, Start);

        Assert.Equal(Start + next, _timer.NextCheck(Disk, Start + elapsed));
    }

    [Fact]
    public void Each_reason_keeps_its_own_deadline_until_the_command_ends()
    {
        _timer.NextCheck(Disk, Start);
        Assert.Equal(Start + 1900, _timer.NextCheck(CommandWait.UntilWoken(WaitReason.Memory, 1000), Start + 900));
        _timer.Stop(WaitReason.Memory);
        Assert.Null(_timer.NextCheck(Disk, Start + 1000));

        _timer.StopAll();
        Assert.Equal(Start + 1001, _timer.NextCheck(Disk, Start + 1000));
    }

    [Fact]
    public void Wait_without_a_timeout_has_no_deadline()
    {
        var wait = CommandWait.UntilWoken(WaitReason.Command, CommandWait.TimeoutOfArgument(0));

        Assert.Equal(Deadline.Never, _timer.NextCheck(wait, Start));
        Assert.Equal(Deadline.Never, _timer.NextCheck(wait, 2 * Start));
    }
}
