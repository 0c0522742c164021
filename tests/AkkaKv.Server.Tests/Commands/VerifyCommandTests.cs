using AkkaKv.Server.Commands;
using AkkaKv.Verification;

namespace AkkaKv.Server.Tests.Commands;

public sealed class VerifyCommandTests
{
    [Theory]
    [InlineData(0, 0, 0, "Linearizable:", ExitCode.Success)]
    [InlineData(0, 0, 2, "Inconclusive:", ExitCode.RuntimeFailure)]
    [InlineData(0, 1, 0, "Inconclusive:", ExitCode.RuntimeFailure)]
    [InlineData(1, 1, 2, "NOT linearizable:", ExitCode.RuntimeFailure)]
    public void Only_a_complete_check_is_a_success(int violations, int gaps, int undecided, string conclusion, int exitCode)
    {
        var report = new HistoryReport();
        report.Violations.AddRange(Enumerable.Repeat("a violation", violations));
        report.Gaps.AddRange(Enumerable.Repeat("a failed read", gaps));
        report.UndecidedKeys.AddRange(Enumerable.Repeat("key", undecided));
        using var output = new StringWriter();

        Assert.Equal(exitCode, VerifyCommand.Conclude(report, output));

        var lines = output.ToString().TrimEnd().Split('\n');
        Assert.StartsWith(conclusion, lines[^1], StringComparison.Ordinal);
        Assert.Equal(report.Problems, lines[..^1]);
    }
}
