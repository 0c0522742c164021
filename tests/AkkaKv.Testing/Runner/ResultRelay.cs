using System.Text;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaKv.Testing;

/// <summary>
/// Passes on the messages of one test case, and tells its scope how each test ends. A theory whose rows xUnit cannot serialize is one case
/// with many tests. xUnit reports a result after it has disposed the test's class, and after a <c>SkipException</c> has become a skip.
/// </summary>
internal sealed class ResultRelay(IXunitTestCase testCase, TestScope scope, IMessageBus bus, TimeProvider clock) : IMessageBus
{
    private readonly Lock _lock = new();
    private readonly RunSummary _summary = new();
    private readonly StringBuilder _output = new();
    private ITest? _running;
    private long _progressAt = clock.GetTimestamp();
    private bool _isAbandoned;

    /// <summary>The time since the latest test has started.</summary>
    public TimeSpan TimeSinceProgress => clock.GetElapsedTime(Volatile.Read(ref _progressAt));

    /// <summary>The results as they were passed on.</summary>
    public RunSummary Summary => _summary;

    public bool QueueMessage(IMessageSinkMessage message)
    {
        lock (_lock)
            return _isAbandoned || bus.QueueMessage(Observe(message));
    }

    /// <summary>Reports the running test as failed. Its thread cannot be stopped, so its further messages are dropped.</summary>
    public RunSummary Abandon(TimeSpan deadline)
    {
        lock (_lock)
        {
            if (_running is null)
                QueueMessage(new TestStarting(new XunitTest(testCase, testCase.DisplayName)));
            var (test, seconds, output) = (_running, (decimal)deadline.TotalSeconds, _output.ToString());
            QueueMessage(new TestFailed(test, seconds, output, new TimeoutException($"The test has not ended within {deadline}.")));
            scope.KillProcesses();
            QueueMessage(new TestFinished(test, seconds, output));
            QueueMessage(new TestCaseFinished(testCase, _summary.Time, _summary.Total, _summary.Failed, _summary.Skipped));
            _isAbandoned = true;
            return _summary;
        }
    }

    public void Dispose()
    {
    }

    /// <summary>A fixture may find a prerequisite missing in any test. A second exception beside that one remains a failure.</summary>
    private static bool IsSkip(ITestFailed failed) => failed.ExceptionTypes[^1] == typeof(Xunit.SkipException).FullName
        && failed.ExceptionParentIndices.SequenceEqual(Enumerable.Range(-1, failed.ExceptionTypes.Length));

    private IMessageSinkMessage Observe(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestStarting starting:
                _running = starting.Test;
                _summary.Total++;
                Volatile.Write(ref _progressAt, clock.GetTimestamp());
                break;
            case ITestOutput line:
                _output.Append(line.Output);
                break;
            case ITestSkipped:
                _summary.Skipped++;
                break;
            case ITestFailed failed when IsSkip(failed):
                return Observe(new TestSkipped(failed.Test, failed.Messages[^1]));
            case ITestFailed failed:
                _summary.Failed++;
                string[] messages = [.. failed.Messages[..^1], failed.Messages[^1] + scope.KeepEvidence()];
                return new TestFailed(
                    failed.Test, failed.ExecutionTime, failed.Output, failed.ExceptionTypes, messages, failed.StackTraces,
                    failed.ExceptionParentIndices);
            case ITestFinished finished:
                _running = null;
                _summary.Time += finished.ExecutionTime;
                _output.Clear();
                scope.DiscardEvidence();
                break;
        }

        return message;
    }
}
