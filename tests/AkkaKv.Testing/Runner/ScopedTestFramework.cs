using System.Diagnostics;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaKv.Testing;

/// <summary>xUnit, with every test case run as a <see cref="ScopedTestCase"/>. Directory.Build.props names it in each project.</summary>
internal sealed class ScopedTestFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    private const string DiagnosticsVariable = "DOTNET_EnableDiagnostics";

    /// <summary>The deadline only detects a hang. It allows for the simulation, which gets little CPU time on a loaded machine.</summary>
    private static TimeSpan Deadline =>
        Debugger.IsAttached || LongRun.IsOn ? TimeSpan.FromHours(12)
        : HeavyFactAttribute.SkipReason is null ? TimeSpan.FromHours(1)
        : TimeSpan.FromMinutes(15);

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName assemblyName, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assemblyName, sources, diagnostics)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            // A killed .NET process leaves its diagnostic pipes in the temporary directory. The variable affects only child processes.
            Environment.SetEnvironmentVariable(DiagnosticsVariable, Environment.GetEnvironmentVariable(DiagnosticsVariable) ?? "0");
            TestScope.CollectFixtureLogs();
            AppDomain.CurrentDomain.UnhandledException += static (_, _) => TestScope.ReportCrash();
            var scoped = testCases.Select(static testCase => new ScopedTestCase(testCase, Deadline, TimeProvider.System)).ToList();
            base.RunTestCases(scoped, executionMessageSink, executionOptions);
        }
    }
}
