using System.Diagnostics;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>One server, run as a child process of the real server program, with its data directory and log file.</summary>
internal sealed class ServerUnderTest : IDisposable
{
    /// <summary>Makes a server stop when its standard input closes, so that it does not outlive the test process.</summary>
    private const string SupervisedVariable = "AKKAKV_SUPERVISED";

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(1) };
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly string _configFile;
    private readonly string? _networkNamespace;
    private readonly Lock _lock = new();
    private readonly List<string> _errors = [];
    private readonly StreamWriter _log;
    private Process? _process;

    /// <summary>Prepares a server without starting it.</summary>
    /// <param name="id">The server's id in the configuration.</param>
    /// <param name="host">The address to bind to.</param>
    /// <param name="ports">The cluster, client, HTTP and stream ports.</param>
    /// <param name="configFile">The cluster's configuration file.</param>
    /// <param name="directory">The parent of the data directory and the log file.</param>
    /// <param name="networkNamespace">The server's network namespace; null for that of this process.</param>
    public ServerUnderTest(int id, string host, ReadOnlySpan<int> ports, string configFile, string directory, string? networkNamespace)
    {
        Id = id;
        Host = host;
        ClusterPort = ports[0];
        ClientPort = ports[1];
        HttpPort = ports[2];
        StreamPort = ports[3];
        Disk = new SlowDisk(Path.Combine(directory, $"server-{id}.sync-delay"));
        DataDirectory = Path.Combine(directory, $"server-{id}");
        Directory.CreateDirectory(DataDirectory);
        _configFile = configFile;
        _networkNamespace = networkNamespace;
        LogFile = Path.Combine(directory, $"server-{id}.log");
        _log = new StreamWriter(LogFile, append: true) { AutoFlush = true };
    }

    public int Id { get; }

    public string Host { get; }

    public int ClusterPort { get; }

    public int ClientPort { get; }

    public int HttpPort { get; }

    public int SentinelPort { get; init; }

    public int StreamPort { get; }

    public string DataDirectory { get; }

    public string LogFile { get; }

    public bool IsRunning => _process is { HasExited: false };

    public bool IsFrozen { get; private set; }

    /// <summary>Whether the server simulates the next version from its next start on.</summary>
    public bool IsNextVersion { get; set; }

    /// <summary>The directory of a release's build that the server runs from its next start on; null for this build.</summary>
    public string? Release { get; set; }

    /// <summary>The client addresses through which the server joins a running cluster; null for one of the configured servers.</summary>
    public string? Join { get; set; }

    public SlowDisk Disk { get; }

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last start.</summary>
    public long StartedAt { get; private set; }

    /// <summary>The exit code of the last process; null while it runs.</summary>
    public int? ExitCode => _process is { HasExited: true } ended ? ended.ExitCode : null;

    /// <summary>The standard error output of the last process.</summary>
    public string Errors
    {
        get
        {
            lock (_lock)
                return string.Join('\n', _errors);
        }
    }

    /// <summary>Whether the process is expected to be running: it was started, and the test has not stopped it.</summary>
    public bool ShouldRun { get; private set; }

    /// <summary>Returns the command that runs the server program of a release's build, or of this build.</summary>
    public static string[] ProgramOf(string? release) => [DotNet(), Path.Combine(release ?? AppContext.BaseDirectory, "AkkaKv.Server.dll")];

    public void Start(bool discardDamaged = false)
    {
        if (IsRunning)
            throw new InvalidOperationException($"Server {Id} is already running.");

        lock (_lock)
            _errors.Clear();
        Annotate(discardDamaged ? "started with --discard-damaged" : "started");
        _process?.Dispose();
        _process = Process.Start(StartInfo(discardDamaged))!;
        _process.OutputDataReceived += (_, line) => RecordOutput(line.Data, isError: false);
        _process.ErrorDataReceived += (_, line) => RecordOutput(line.Data, isError: true);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        ShouldRun = true;
        IsFrozen = false;
        StartedAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Kills the process with SIGKILL, so that it cannot send or write anything more.</summary>
    public void Kill()
    {
        ShouldRun = false;
        if (!IsRunning)
            return;
        Annotate("killed");
        HostSystem.Signal(_process!.Id, HostSystem.SigKill);
        _process.WaitForExit();
    }

    /// <summary>Suspends the process with SIGSTOP. Its connections stay open.</summary>
    public void Freeze()
    {
        Annotate("frozen");
        IsFrozen = true;
        HostSystem.Freeze(_process!.Id);
    }

    public void Thaw()
    {
        if (!IsFrozen || _process is null)
            return;
        Annotate("thawed");
        IsFrozen = false;
        HostSystem.Signal(_process.Id, HostSystem.SigCont);
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> StopAsync(TimeSpan timeout)
    {
        ShouldRun = false;
        Annotate("sent SIGTERM");
        HostSystem.Signal(_process!.Id, HostSystem.SigTerm);
        return await WaitForExitAsync(timeout);
    }

    /// <summary>Stops the server with SIGTERM, which must succeed.</summary>
    public async Task StopCleanlyAsync()
    {
        var code = await StopAsync(ProcessCluster.Timeout);
        if (code != 0)
            throw new InvalidOperationException($"Server {Id} exited after SIGTERM with code {code}: {Errors}");
    }

    /// <summary>Waits for the process to exit, and returns its exit code.</summary>
    /// <exception cref="TimeoutException">The process is still running.</exception>
    public async Task<int> WaitForExitAsync(TimeSpan timeout)
    {
        using var cancellation = new CancellationTokenSource(timeout);
        try
        {
            await _process!.WaitForExitAsync(cancellation.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"Server {Id} is still running after {timeout.TotalSeconds} s.");
        }

        ShouldRun = false;
        Annotate($"ended with exit code {_process.ExitCode}");
        return _process.ExitCode;
    }

    /// <summary>Waits until the server serves reads and writes.</summary>
    /// <exception cref="TimeoutException">The server did not become ready, or has exited.</exception>
    public async Task WaitUntilReadyAsync(TimeSpan timeout)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await IsReadyAsync())
        {
            if (!IsRunning)
                throw new TimeoutException($"Server {Id} ended with exit code {ExitCode}: {Errors}");
            if (Stopwatch.GetElapsedTime(start) > timeout)
                throw new TimeoutException($"Server {Id} is not ready after {timeout.TotalSeconds} s.");
            await Task.Delay(PollInterval);
        }
    }

    public async Task<bool> IsReadyAsync() => await FetchAsync("readyz") is not null;

    /// <summary>Returns whether this server believes that it is the leader.</summary>
    public async Task<bool> IsLeaderAsync() =>
        await FetchAsync("metrics") is { } metrics && metrics.Contains("\nakkakv_leader 1\n", StringComparison.Ordinal);

    /// <summary>Returns the lines that contain a text, from the output of all processes of this server.</summary>
    public string[] LogLinesWith(string text)
    {
        using var log = new StreamReader(new FileStream(LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return [.. log.ReadToEnd().Split('\n').Where(line => line.Contains(text, StringComparison.Ordinal))];
    }

    /// <summary>Adds a line from the test to the server's log file.</summary>
    public void Annotate(string line) => RecordOutput($"---- {DateTime.UtcNow:HH:mm:ss.fff} {line}", isError: false);

    public void Dispose()
    {
        Kill();
        _process?.Dispose();
        lock (_lock)
            _log.Dispose();
    }

    private ProcessStartInfo StartInfo(bool discardDamaged)
    {
        string[] command = [.. ProgramOf(Release), "--config", _configFile, "--server", $"{Id}", "--data", DataDirectory];
        if (Join is not null)
            command = [.. command, "--join", Join];
        if (_networkNamespace is not null)
            command = ["ip", "netns", "exec", _networkNamespace, .. command];
        if (discardDamaged)
            command = [.. command, "--discard-damaged"];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment[SupervisedVariable] = "1";
        if (Release is not null)
            return start;
        start.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
        start.Environment[StartupHook.SlowDiskVariable] = Disk.ControlFile;
        if (IsNextVersion)
            start.Environment[StartupHook.NextVersionVariable] = "1";
        return start;
    }

    private static string DotNet()
    {
        if (Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host)
            return host;
        var own = Environment.ProcessPath ?? "";
        return Path.GetFileNameWithoutExtension(own) == "dotnet" ? own : "dotnet";
    }

    private async Task<string?> FetchAsync(string page)
    {
        if (!IsRunning || IsFrozen)
            return null;
        try
        {
            using var response = await Http.GetAsync(new Uri($"http://{Host}:{HttpPort}/{page}"));
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    private void RecordOutput(string? line, bool isError)
    {
        if (line is null)
            return;
        lock (_lock)
        {
            if (isError)
                _errors.Add(line);
            if (_log.BaseStream is { CanWrite: true })
                _log.WriteLine(line);
        }
    }
}
