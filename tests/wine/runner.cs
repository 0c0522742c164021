#:sdk Microsoft.NET.Sdk.Web
#:package xunit.extensibility.execution
#:property PublishAot=false
#:property JsonSerializerIsReflectionEnabledByDefault=true
#:property ServerGarbageCollection=false
#:property TieredPGO=false

// Runs the tests of an assembly on the runtime that this program is published with. `dotnet test` would need the SDK for Windows.
// Usage: runner ASSEMBLY [PART-OF-A-NAME...]    The exit code is 0 if a test has passed and none has failed.
using System.Runtime.Loader;
using Xunit.Abstractions;
using Xunit.Sdk;

// Wine 8 overflows the stack when a second exception passes native frames on one thread. An emitted call of a test has no such frames.
AppContext.SetSwitch("Switch.System.Reflection.ForceEmitInvoke", true);

var path = Path.GetFullPath(args[0]);
var resolver = new AssemblyDependencyResolver(path);
AssemblyLoadContext.Default.Resolving += (context, name) =>
    resolver.ResolveAssemblyToPath(name) is { } found ? context.LoadFromAssemblyPath(found) : null;
Environment.CurrentDirectory = Path.GetDirectoryName(path)!;
AppContext.SetData("APP_CONTEXT_BASE_DIRECTORY", Environment.CurrentDirectory + Path.DirectorySeparatorChar);

var assembly = AssemblyLoadContext.Default.LoadFromAssemblyPath(path);
using var run = new TestRun(args[1..], Console.Out);
using var framework = new TestFrameworkProxy(Reflector.Wrap(assembly), run, run);
framework.GetDiscoverer(Reflector.Wrap(assembly)).Find(includeSourceInformation: false, run, run);
await run.Discovered.Task;
framework.GetExecutor(assembly.GetName()).RunTests(run.Selected, run, run);
Environment.Exit(await run.Succeeded.Task ? 0 : 1);

/// <summary>Selects the tests, gives xUnit its default options, and prints the results.</summary>
internal sealed class TestRun(string[] parts, TextWriter output)
    : Xunit.LongLivedMarshalByRefObject, IMessageSink, ISourceInformationProvider, ITestFrameworkDiscoveryOptions,
        ITestFrameworkExecutionOptions
{
    private bool _hasFailed;

    public List<ITestCase> Selected { get; } = [];

    public TaskCompletionSource Discovered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource<bool> Succeeded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseDiscoveryMessage found when parts is [] || parts.Any(found.TestCase.DisplayName.Contains):
                Selected.Add(found.TestCase);
                break;
            case IDiscoveryCompleteMessage:
                Discovered.SetResult();
                break;
            case ITestSkipped skipped:
                output.WriteLine($"SKIPPED {skipped.Test.DisplayName}: {skipped.Reason}");
                break;
            case IFailureInformation failure:
                _hasFailed = true;
                output.WriteLine($"FAILED {(failure as ITestMessage)?.Test.DisplayName}: {ExceptionUtility.CombineMessages(failure)}");
                output.WriteLine(ExceptionUtility.CombineStackTraces(failure));
                break;
            case ITestAssemblyFinished end:
                output.WriteLine($"{end.TestsRun} tests, {end.TestsFailed} failed, {end.TestsSkipped} skipped, {end.ExecutionTime:0} s");
                Succeeded.SetResult(!_hasFailed && end.TestsRun > end.TestsSkipped);
                break;
        }

        return true;
    }

    public ISourceInformation GetSourceInformation(ITestCase testCase) => new SourceInformation();

    public TValue GetValue<TValue>(string name) => default!;

    public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
