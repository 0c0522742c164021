using System.Text;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Hosting.Tests;

/// <summary>What the watchdog notes and reports, sample by sample, and the advice that follows.</summary>
public sealed class StepWatchdogTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SampledLog _log = new();
    private readonly SimulatedFileSystem _files = new();
    private readonly List<(bool IsRunning, double Seconds)> _reports = [];

    [Theory]
    [InlineData(0, new[] { 5, 10, 20.0 })]
    [InlineData(3, new[] { 15.0 })]
    public void Step_is_reported_at_five_times_its_limit_then_at_each_doubling_and_at_its_end(int loggedSeconds, double[] expected)
    {
        using var watchdog = NewWatchdog();
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(loggedSeconds * Second), 1 << 20);

        _log.During(() => Sample(watchdog, 26), loggedSeconds == 0 ? null : limits);
        Sample(watchdog, 2);

        Assert.Equal([.. expected.Select(static seconds => (true, seconds)), (false, 25)], _reports);
    }

    [Fact]
    public void Neither_many_short_steps_nor_a_pause_of_the_process_is_reported()
    {
        using var watchdog = NewWatchdog();

        for (var step = 0; step < 20; step++)
            _log.During(() => Sample(watchdog, 3, gap: TimeSpan.FromHours(1)));

        Assert.Empty(_reports);
    }

    [Fact]
    public void Only_a_step_that_has_not_ended_is_known_to_the_next_process()
    {
        using var watchdog = NewWatchdog();
        _log.During(() =>
        {
            Sample(watchdog, 1);
            Assert.Empty(_files.Names);
            Sample(watchdog, 1);
            using var next = NewWatchdog();
            Assert.Equal("applying entry 2, at the command SET", StepAdvice.Describe(next.Interrupted));
        });

        Sample(watchdog, 1);

        Assert.Empty(_files.Names);
    }

    [Fact]
    public void Step_of_the_last_process_is_kept_until_the_replay_has_ended_and_the_replay_is_sampled_often()
    {
        RunningStepFile.Write(_files, new RunningStep { Index = [.. "a =`\n"u8] });
        _log.State.MarkAllPending(_log.State.ReplayedUpTo = new LogIndex(100));
        using var watchdog = NewWatchdog();
        Assert.EndsWith(@"index ""a \x3d\x60\x0a""", StepAdvice.Describe(watchdog.Interrupted), StringComparison.Ordinal);

        var duringReplay = Sample(watchdog, 5);
        Assert.NotEmpty(_files.Names);
        _log.State.ReplayedUpTo = LogIndex.Zero;

        Assert.True(Sample(watchdog, 1) >= 100 * duringReplay);
        Assert.Empty(_files.Names);
    }

    [Fact]
    public void Full_disk_does_not_keep_a_step_from_being_reported()
    {
        _files.CapacityBytes = 0;
        using var watchdog = NewWatchdog();

        _log.During(() => Sample(watchdog, 6));

        Assert.Equal([(true, 5)], _reports);
    }

    [Theory]
    [InlineData("")]
    [InlineData("command 5 0 1")]
    [InlineData("command 5 -1 1\n")]
    [InlineData("command 5 0 99999\n")]
    [InlineData("index 4\n")]
    [InlineData("index zz\n")]
    public void Incomplete_file_names_no_step(string content)
    {
        _files.Put("applying", Encoding.ASCII.GetBytes(content));

        Assert.False(RunningStepFile.Read(_files).IsAvoidable);
    }

    [Fact]
    public void Advice_quotes_a_path_for_the_shell_and_gives_the_address_of_a_server_without_a_file()
    {
        var options = EmbeddedServers.OptionsFor(Path.GetFullPath("bob's data"));

        var line = StepReporter.AdviceFor(options).SkipCommandFor(new RunningStep { Position = new(new LogIndex(7), 2) });

        Assert.Matches(@"^akkakv recover --data '.*bob'\\''s data' --server 1 --host \S+ --cluster-port .* --skip 7\.2 ", line);
    }

    private static TimeSpan Sample(StepWatchdog watchdog, int count, TimeSpan? gap = null) =>
        Enumerable.Range(0, count).Select(_ => watchdog.Sample(gap ?? Second)).ToList()[^1];

    private StepWatchdog NewWatchdog() =>
        new(_files, () => _log.State, Second, (step, duration) => _reports.Add((step.IsAvoidable, duration.TotalSeconds)));
}
