using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>
/// Checks that the core is deterministic, so that a simulation can be replayed from its seed. Scripts run in the core on every replica, so
/// the Lua interpreter has the same rules, and more for floating-point functions and hash codes.
/// </summary>
public sealed class BannedApiTests
{
    private static readonly (string Pattern, string Why)[] Banned =
    [
        (@"\bDateTime(Offset)?\b", "use IClock, which the simulation controls"),
        (@"\bStopwatch\b", "use IClock, which the simulation controls"),
        (@"\bTimeProvider\b", "use IClock, which the simulation controls"),
        (@"\bEnvironment\.", "results must not depend on the machine"),
        (@"\bTask\b", "the order of tasks is not repeatable; the host does the work and reports"),
        (@"\b(async|await)\b", "the order of tasks is not repeatable; the host does the work and reports"),
        (@"\bThread(Pool|Local|Static)?\b", "the host owns the one thread that the core runs on"),
        (@"\b(Timer|PeriodicTimer)\b", "the host wakes the core at NextWake"),
        (@"\bnew Random\b|\bRandom\.Shared\b", "its sequence may change with the version of .NET"),
        (@"\bRandomNumberGenerator\b", "pass randomness in as an argument"),
        (@"\bGuid\.(NewGuid|CreateVersion7)\b", "pass identifiers in as arguments"),
        (@"\b(File|FileStream)\b[.(]", "the host does input and output"),
        (@"\bDirectory\.(Create|Delete|Enumerate|Exists|Get|Move|Resolve|Set)", "the host does input and output"),
        (@"\b(Socket|TcpClient|HttpClient)\b", "the host does input and output"),
        (@"\bConsole\.", "the host does input and output; report to operators with notices"),
        (@"\bHashCode\b", "its seed differs in every process"),
        (@"\b(HashSet|ImmutableHashSet|ImmutableDictionary|FrozenSet|FrozenDictionary|ConcurrentDictionary)<",
            "its enumeration order differs between processes; use a sorted collection"),
    ];

    private static readonly (string Pattern, string Why)[] BannedInScripts =
    [
        .. Banned,
        (@"\bMath\.(Pow|Exp|Log\w*|Cbrt|A?(Sin|Cos|Tan)h?|Atan2|SinCos)\b", "the last bit depends on the machine; use PreciseMath"),
        (@"\.GetHashCode\(", "it may differ between processes, and so would the cost of a table"),
    ];

    [Fact]
    public void Core_uses_no_clock_threads_IO_or_randomness() => AssertNoBannedApi("src/AkkaKv.Core", Banned);

    [Fact]
    public void Lua_interpreter_uses_no_nondeterministic_API() => AssertNoBannedApi("src/AkkaKv.Lua", BannedInScripts);

    private static void AssertNoBannedApi(string project, (string Pattern, string Why)[] banned) => RuleAssert.NoViolations(
        $"Banned in {project}:",
        from file in Repository.CSharp(project)
        from line in file.Lines
        let code = WithoutComment(line.Line)
        from ban in banned
        where Regex.IsMatch(code, ban.Pattern)
        select $"{file.Path}({line.Number}): {code.Trim()}: {ban.Why}");

    [Theory]
    [InlineData("var now = DateTime.UtcNow;")]
    [InlineData("private readonly Stopwatch _watch = new();")]
    [InlineData("Task.Run(Work);")]
    [InlineData("new Thread(Work).Start();")]
    [InlineData("var dice = new Random(7);")]
    [InlineData("var id = Guid.NewGuid();")]
    [InlineData("File.ReadAllText(path);")]
    [InlineData("Environment.Exit(1);")]
    [InlineData("foreach (var name in new HashSet<string>(names))")]
    public void Banned_API_is_detected(string code) => Assert.Contains(Banned, ban => Regex.IsMatch(WithoutComment(code), ban.Pattern));

    [Theory]
    [InlineData("using System.Threading;")]
    [InlineData("Volatile.Write(ref _applied, index);")]
    [InlineData("Interlocked.Increment(ref _sequence);")]
    [InlineData("/// <summary>Run on the thread of the replica, never in a Task.</summary>")]
    public void Allowed_API_is_not_reported(string code) =>
        Assert.DoesNotContain(Banned, ban => Regex.IsMatch(WithoutComment(code), ban.Pattern));

    private static string WithoutComment(string line) =>
        line.IndexOf("//", StringComparison.Ordinal) is >= 0 and var start ? line[..start] : line;
}
