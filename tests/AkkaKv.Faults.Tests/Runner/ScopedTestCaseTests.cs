using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaKv.Faults.Tests.Runner;

/// <summary>Runs tests that pass, fail, skip and hang, the way that the framework of every project does.</summary>
public sealed class ScopedTestCaseTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromHours(1);
    private static readonly NullMessageSink Diagnostics = new();
    private static readonly AsyncLocal<Action?> Body = new();

    /// <summary>The runtime initializes this field in whichever test reads it first, so it is created without that test's scope.</summary>
    private static readonly KeptLog FixtureLog = OutsideTests(static () => new KeptLog("shared"));

    private readonly TestClock _clock = new();
    private readonly Results _results = new();
    private readonly List<string> _kept = [];

    [Fact]
    public void Every_test_has_a_scope_and_so_one_seed() => Assert.Equal(TestScope.Seed, OnAnotherThread(static () => TestScope.Seed));

    [Fact]
    public async Task Failure_ends_with_the_logs_and_the_seed()
    {
        var (seed, folder) = (0, "");
        FixtureLog.Write("of the fixture");
        var summary = await RunAsync(nameof(Subjects.Fact), () =>
        {
            using var cluster = new ProcessCluster(1);
            (seed, folder) = (TestScope.Seed, cluster.Folder);
            cluster[1].Annotate("of the server");
            Wait.For(() => ServerBuild.Current.RunAsync(["--version"]));
            throw new InvalidOperationException("outer", new IOException("inner"));
        });

        var failure = Assert.Single(_results.OfType<ITestFailed>());
        var kept = KeptBy(failure);
        Assert.Equal((1, 1), (summary.Total, summary.Failed));
        Assert.Equal(
            ["outer", $"inner\nThe logs are in {kept}\nTo repeat its random inputs, set AKKAKV_TEST_SEED={seed}"], failure.Messages);
        Assert.Contains("of the server", Read(kept, "01-server-1-*"));
        Assert.Matches(@"--version\s+\d+\.\d+", Read(kept, "02-*"));
        Assert.Contains("of the fixture", Read(kept, "fixture-*-shared.log"));
        Assert.True(File.Exists(Path.Combine(kept, Path.GetFileName(folder), "cluster.conf")));
        Assert.False(Directory.Exists(folder));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Passed_or_skipped_test_leaves_nothing(bool skips)
    {
        var folder = "";
        var summary = await RunAsync(nameof(Subjects.Skippable), () =>
        {
            using var cluster = new ProcessCluster(1);
            folder = cluster.Folder;
            Skip.If(skips, "as asked");
        });

        Assert.Equal((1, 0, skips ? 1 : 0), (summary.Total, summary.Failed, summary.Skipped));
        Assert.Equal(skips, Assert.Single(_results.OfType<ITestResultMessage>()) is ITestSkipped);
        Assert.NotEmpty(folder);
        Assert.False(Directory.Exists(folder));
        Assert.Empty(Directory.GetDirectories(Path.GetTempPath(), $"akkakv-failed-{nameof(Subjects.Skippable)}-*"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_test_can_be_skipped_unless_it_also_fails(bool alsoFails)
    {
        var skip = new Xunit.SkipException("as asked");
        Exception thrown = alsoFails ? new AggregateException(new IOException(), skip) : skip;
        var summary = await RunAsync(nameof(Subjects.Fact), () => throw thrown);

        Assert.Equal((1, alsoFails ? 1 : 0, alsoFails ? 0 : 1), (summary.Total, summary.Failed, summary.Skipped));
        if (alsoFails) KeptBy(Assert.Single(_results.OfType<ITestFailed>()));
        else Assert.Equal("as asked", Assert.Single(_results.OfType<ITestSkipped>()).Reason);
    }

    [Fact]
    public async Task Each_row_of_a_theory_has_its_own_logs()
    {
        var rows = 0;
        await RunAsync(nameof(Subjects.Theory), () =>
        {
            new KeptLog("row").Write((++rows).ToString(CultureInfo.InvariantCulture));
            Assert.NotEqual(2, rows);
        });

        Assert.Equal(2, _results.OfType<ITestPassed>().Count());
        Assert.Equal("2", Read(KeptBy(Assert.Single(_results.OfType<ITestFailed>())), "*-row.log").Trim());
    }

    [Fact]
    public async Task Test_that_never_returns_fails_with_its_logs_and_loses_its_processes()
    {
        using var cluster = new ProcessCluster(1);
        var release = new TaskCompletionSource();
        var summary = await RunAsync(nameof(Subjects.Fact), () =>
        {
            cluster[1].Start();
            new KeptLog("stuck").Write("the last words");
            _clock.Advance(Deadline);
            release.Task.Wait();
        });
        release.SetResult();

        var failure = Assert.Single(_results.OfType<ITestFailed>());
        Assert.StartsWith("The test has not ended within", failure.Messages[0]);
        Assert.Contains("the last words", Read(KeptBy(failure), "01-stuck.log"));
        Assert.Equal(1, summary.Failed);
        Assert.IsType<ITestCaseFinished>(_results.Last(), exactMatch: false);
        Assert.NotEqual(0, await cluster[1].WaitForExitAsync());
    }

    public void Dispose()
    {
        _kept.ForEach(static directory => Directory.Delete(directory, recursive: true));
        _results.Dispose();
    }

    private static T OnAnotherThread<T>(Func<T> work) => Task.Run(work).Result;

    private static T OutsideTests<T>(Func<T> work)
    {
        var result = new TaskCompletionSource<T>();
        new Thread(() => result.SetResult(work())).UnsafeStart();
        return result.Task.Result;
    }

    private static string Read(string directory, string pattern) => File.ReadAllText(Assert.Single(Directory.GetFiles(directory, pattern)));

    private string KeptBy(ITestFailed failure)
    {
        _kept.Add(Assert.Single(Regex.Matches(failure.Messages[^1], "The logs are in (.+)")).Groups[1].Value);
        return _kept[^1];
    }

    private async Task<RunSummary> RunAsync(string subject, Action body)
    {
        var collection = new TestCollection(new TestAssembly(Reflector.Wrap(typeof(Subjects).Assembly)), null, "subjects");
        var type = new TestClass(collection, Reflector.Wrap(typeof(Subjects)));
        var method = new TestMethod(type, Reflector.Wrap(typeof(Subjects).GetMethod(subject)));
        var (display, options) = (TestMethodDisplay.Method, TestMethodDisplayOptions.None);
        string[] skips = [typeof(Xunit.SkipException).FullName!];
        using XunitTestCase testCase = subject switch
        {
            nameof(Subjects.Theory) => new XunitTheoryTestCase(Diagnostics, display, options, method),
            nameof(Subjects.Skippable) => new SkippableFactTestCase(skips, Diagnostics, display, options, method),
            _ => new XunitTestCase(Diagnostics, display, options, method),
        };
        using var cancellation = new CancellationTokenSource();
        Body.Value = body;
        return await new ScopedTestCase(testCase, Deadline, _clock).RunAsync(Diagnostics, _results, [], new(), cancellation);
    }

    private sealed class Results : ConcurrentQueue<IMessageSinkMessage>, IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            Enqueue(message);
            return true;
        }

        public void Dispose()
        {
        }
    }

    [SuppressMessage("Usage", "xUnit1000", Justification = "The class is private, so that only the tests above run it.")]
    private sealed class Subjects
    {
        [Fact]
        public void Fact() => Body.Value!();

        [SkippableFact]
        public void Skippable() => Body.Value!();

        [Theory]
        [InlineData(1)]
        [InlineData(2)]
        [InlineData(3)]
        public void Theory(int _) => Body.Value!();
    }
}
