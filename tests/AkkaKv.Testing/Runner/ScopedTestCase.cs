using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaKv.Testing;

/// <summary>Runs a test case in a <see cref="TestScope"/>, and abandons it when one of its tests exceeds the deadline.</summary>
internal sealed class ScopedTestCase(IXunitTestCase inner, TimeSpan deadline, TimeProvider clock)
    : Xunit.LongLivedMarshalByRefObject, IXunitTestCase
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    public string DisplayName => inner.DisplayName;

    public Exception InitializationException => inner.InitializationException;

    public IMethodInfo Method => inner.Method;

    public string SkipReason => inner.SkipReason;

    public ISourceInformation SourceInformation { get => inner.SourceInformation; set => inner.SourceInformation = value; }

    public ITestMethod TestMethod => inner.TestMethod;

    public object[] TestMethodArguments => inner.TestMethodArguments;

    public int Timeout => inner.Timeout;

    public Dictionary<string, List<string>> Traits => inner.Traits;

    public string UniqueID => inner.UniqueID;

    public async Task<RunSummary> RunAsync(
        IMessageSink diagnosticMessageSink, IMessageBus messageBus, object[] constructorArguments, ExceptionAggregator aggregator,
        CancellationTokenSource cancellationTokenSource)
    {
        using var scope = TestScope.Enter(Method.Name);
        using var results = new ResultRelay(inner, scope, messageBus, clock);

        // A test that never awaits would otherwise keep this method from watching the time.
        var run = Task.Run(() => inner.RunAsync(diagnosticMessageSink, results, constructorArguments, aggregator, cancellationTokenSource));
        while (!run.IsCompleted && results.TimeSinceProgress < deadline)
            await ((Task)run).WaitAsync(WatchInterval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!run.IsCompleted)
            return results.Abandon(deadline);
        await run;
        return results.Summary;
    }

    public void Serialize(IXunitSerializationInfo info) => throw new NotSupportedException("Only the inner test case leaves the process.");

    public void Deserialize(IXunitSerializationInfo info) => throw new NotSupportedException();
}
