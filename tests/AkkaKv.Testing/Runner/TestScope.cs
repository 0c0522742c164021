using System.Collections.Concurrent;
using System.Globalization;

namespace AkkaKv.Testing;

/// <summary>
/// The evidence of the running test: its logs, its servers' directories and its seed. A failure keeps them, and any other end deletes them.
/// The scope follows the test through tasks and threads.
/// </summary>
internal sealed class TestScope : IDisposable
{
    public const string SeedVariable = "AKKAKV_TEST_SEED";

    private const int NameLengthMax = 60;

    private static readonly AsyncLocal<TestScope?> Entered = new();

    /// <summary>The logs created outside any test. Null in a program, such as a benchmark, in which no test could save them.</summary>
    private static ConcurrentQueue<KeptLog>? _fixtureLogs;

    private static readonly ConcurrentDictionary<TestScope, bool> Running = new();

    private readonly ConcurrentQueue<KeptLog> _logs = new();
    private readonly ConcurrentQueue<TemporaryFolder> _folders = new();
    private readonly ConcurrentQueue<ChildProcess> _processes = new();
    private readonly string _name;
    private readonly int _seed = Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } seed
        ? int.Parse(seed, CultureInfo.InvariantCulture)
        : Random.Shared.Next();

    private volatile bool _isSeedUsed;
    private volatile bool _isOver;

    private TestScope(string name)
    {
        _name = name[..Math.Min(name.Length, NameLengthMax)];
        Running[this] = true;
    }

    /// <summary>The seed for a test whose inputs differ from run to run. A failure prints it.</summary>
    public static int Seed
    {
        get
        {
            var scope = Current ?? throw new InvalidOperationException("Only a running test has a seed.");
            scope._isSeedUsed = true;
            return scope._seed;
        }
    }

    private static TestScope? Current => Entered.Value is { _isOver: false } scope ? scope : null;

    public static void CollectFixtureLogs() => _fixtureLogs ??= new();

    /// <summary>Saves the evidence of all running tests, because the process is about to end. The test runner shows this output.</summary>
    public static void ReportCrash()
    {
        foreach (var scope in Running.Keys)
            Console.Error.WriteLine($"The test {scope._name} was running.{scope.KeepEvidence()}");
    }

    /// <summary>Begins the scope of the calling asynchronous method, and of all that it starts.</summary>
    public static TestScope Enter(string name) => Entered.Value = new TestScope(name);

    /// <summary>Runs a check that is no xUnit test, and returns its exit code. An exception, or any code but 0, is a failure.</summary>
    /// <param name="keepsAlways">Whether to keep the evidence of a success too.</param>
    public static async Task<int> RunProgramAsync(string name, Func<Task<int>> program, bool keepsAlways = false)
    {
        using var scope = Enter(name);
        var exitCode = 1;
        try
        {
            exitCode = await program();
        }
        catch (Exception failure)
        {
            Console.Error.WriteLine(failure);
        }

        if (exitCode != 0 || keepsAlways)
            Console.Error.WriteLine(scope.KeepEvidence());
        return exitCode;
    }

    /// <summary>Runs a check that is no xUnit test, and that fails by an exception. Returns its exit code.</summary>
    public static Task<int> RunProgramAsync(string name, Func<Task> program) => RunProgramAsync(name, async () =>
    {
        await program();
        return 0;
    });

    public static void Add(KeptLog log) => (Current?._logs ?? _fixtureLogs)?.Enqueue(log);

    public static void Add(ChildProcess process) => Current?._processes.Enqueue(process);

    /// <summary>Deletes a directory when the running test has passed, or at once if no test runs.</summary>
    public static void DeleteUnlessFailed(TemporaryFolder folder)
    {
        if (Current is { } scope)
            scope._folders.Enqueue(folder);
        else
            folder.Dispose();
    }

    /// <summary>Saves the evidence, and returns the lines that end the failure's message.</summary>
    public string KeepEvidence()
    {
        var seed = _isSeedUsed ? $"\nTo repeat its random inputs, set {SeedVariable}={_seed}" : "";
        if (_logs.IsEmpty && _folders.IsEmpty && _fixtureLogs is null or { IsEmpty: true })
            return seed;

        try
        {
            var directory = Directory.CreateTempSubdirectory($"akkakv-failed-{_name}-").FullName;
            Save(_logs, directory, prefix: "");
            Save(_fixtureLogs ?? [], directory, prefix: "fixture-");
            while (_folders.TryDequeue(out var folder))
                Directory.Move(folder.Root, Path.Combine(directory, Path.GetFileName(folder.Root)));
            return $"\nThe logs are in {directory}{seed}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"\nThe logs could not be saved: {failure.Message}{seed}";
        }
    }

    /// <summary>Ends the processes of a test that hangs, and so will not dispose them.</summary>
    public void KillProcesses()
    {
        while (_processes.TryDequeue(out var process))
            process.Abort();
    }

    public void DiscardEvidence()
    {
        _logs.Clear();
        _processes.Clear();
        while (_folders.TryDequeue(out var folder))
            folder.Dispose();
    }

    public void Dispose()
    {
        _isOver = true;
        Running.TryRemove(this, out _);
        DiscardEvidence();
    }

    /// <summary>The files are numbered in the order in which the logs were created.</summary>
    private static void Save(IEnumerable<KeptLog> logs, string directory, string prefix)
    {
        foreach (var (index, log) in logs.Index())
        {
            var name = string.Concat(log.Name.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'));
            File.WriteAllLines(Path.Combine(directory, $"{prefix}{index + 1:00}-{name}.log"), log.Lines);
        }
    }
}
