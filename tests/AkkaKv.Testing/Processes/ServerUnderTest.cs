using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;

namespace AkkaKv.Testing;

/// <summary>One server of a <see cref="ProcessCluster"/>: its data directory, its log file, and its current process.</summary>
internal sealed class ServerUnderTest(int id, string host, ServerPorts ports, ProcessCluster cluster) : IDisposable
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Wait.Timeout };

    private readonly KeptLog _log = new($"server-{id}-port-{ports.Client}");

    /// <summary>The log can be followed in this file, which also outlives a crash of the test process.</summary>
    private readonly StreamWriter _logFile = new(cluster.At($"server-{id}.log")) { AutoFlush = true };

    private readonly Lock _logLock = new();
    private ChildProcess? _process;

    public int Id => id;

    public string Host => host;

    public ServerPorts Ports => ports;

    public int ClientPort => ports.Client;

    /// <summary>The server as <c>--servers</c> and <c>--join</c> name it.</summary>
    public string Address => $"{host}:{ports.Client}";

    /// <summary>The options that give the server's address to <c>member</c> and <c>recover</c>.</summary>
    public string[] AddressOptions =>
    [
        "--host", host, "--cluster-port", $"{ports.Cluster}", "--stream-port", $"{ports.Stream}", "--client-port", $"{ports.Client}",
        "--http-port", $"{ports.Http}",
    ];

    public string DataDirectory => cluster.At($"server-{id}");

    /// <summary>The command line that runs this server.</summary>
    public string[] Arguments => ["--config", cluster.ConfigFile, "--server", $"{id}", "--data", DataDirectory];

    /// <summary>The build that the server runs from its next start on.</summary>
    public ServerBuild Build { get; set; } = ServerBuild.Current;

    /// <summary>The client addresses through which the server joins a running cluster; null for one of the configured servers.</summary>
    public string? Join { get; set; }

    /// <summary>A command that precedes the program, such as one that enters a network namespace.</summary>
    public string[] Launcher { get; set; } = [];

    /// <summary>A supervised server stops when its standard input closes, so that it does not outlive the test process.</summary>
    public Dictionary<string, string> Environment { get; } = new() { ["AKKAKV_SUPERVISED"] = "1" };

    /// <summary>The process of the last start.</summary>
    public ChildProcess Process => _process ?? throw new InvalidOperationException($"Server {id} was never started.");

    public bool IsRunning => _process is { HasExited: false };

    public bool IsFrozen { get; private set; }

    /// <summary>Whether the process is expected to be running: it was started, and the test has not stopped it.</summary>
    public bool ShouldRun { get; private set; }

    /// <summary>The number of servers that the current process knows to be up in the Akka.NET cluster.</summary>
    public int AkkaMembers => Process.Output.Split("Servers that are up in the Akka.NET cluster: ") is [_, .., var latest]
        ? int.Parse(latest.Split('\n')[0], CultureInfo.InvariantCulture)
        : 0;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last start.</summary>
    public long StartedAt { get; private set; }

    /// <param name="options">Additional options of <c>serve</c>.</param>
    public void Start(params string[] options)
    {
        if (IsRunning)
            throw new InvalidOperationException($"Server {id} is already running.");

        options = Join is null ? options : [.. options, "--join", Join];
        Annotate(string.Join(' ', ["started", .. options]));
        _process?.Dispose();
        _process = new ChildProcess([.. Launcher, .. Build.Command, .. Arguments, .. options], Environment, Log);
        (ShouldRun, IsFrozen, StartedAt) = (true, false, Stopwatch.GetTimestamp());
    }

    public void Kill()
    {
        ShouldRun = false;
        if (IsRunning)
            Annotate("killed");
        _process?.Kill();
    }

    public void Freeze()
    {
        Annotate("frozen");
        IsFrozen = true;
        Process.Freeze();
    }

    public void Thaw()
    {
        if (!IsFrozen)
            return;
        Annotate("thawed");
        IsFrozen = false;
        Process.Thaw();
    }

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public Task<int> StopAsync(TimeSpan? timeout = null)
    {
        ShouldRun = false;
        Annotate("sent SIGTERM");
        if (IsRunning)
            Process.Terminate();
        return WaitForExitAsync(timeout);
    }

    /// <summary>Stops the server with SIGTERM, which must succeed.</summary>
    public async Task StopCleanlyAsync(TimeSpan? timeout = null)
    {
        var code = await StopAsync(timeout);
        if (code != 0)
            throw new InvalidOperationException($"Server {id} exited after SIGTERM with code {code}: {Process.Errors}");
    }

    public async Task<int> WaitForExitAsync(TimeSpan? timeout = null)
    {
        var code = await Process.ExitCodeAsync(timeout);
        ShouldRun = false;
        Annotate($"ended with exit code {code}");
        return code;
    }

    /// <summary>Waits until the server serves reads and writes.</summary>
    public Task WaitUntilReadyAsync(TimeSpan? timeout = null) =>
        Process.EventuallyAsync(IsReadyAsync, $"server {id} is ready", timeout, Wait.HttpInterval);

    public async Task<bool> IsReadyAsync() => await FetchAsync("readyz") is not null;

    /// <summary>Returns whether this server believes that it is the leader.</summary>
    public Task<bool> IsLeaderAsync() => HasMetricAsync("akkakv_leader 1");

    /// <summary>Returns whether the metrics have this line.</summary>
    public async Task<bool> HasMetricAsync(string line) =>
        await FetchAsync("metrics") is { } metrics && metrics.Contains($"\n{line}\n", StringComparison.Ordinal);

    public Uri UriOf(string page) => new($"http://{host}:{ports.Http}/{page}");

    /// <summary>Connects a client whose strings stand for arbitrary bytes, one per character.</summary>
    public RawClient Connect() => new(ClientEndpoint, timeout: Wait.Timeout) { ArgumentEncoding = Encoding.Latin1 };

    /// <inheritdoc cref="RawClient.TryAsk"/>
    public string? Ask(string command) => RawClient.TryAsk(ClientEndpoint, command);

    /// <summary>Repeats a command until it has this reply, in the form of <see cref="RawClient.Ask"/>.</summary>
    public Task ExpectAsync(string command, string reply) =>
        Process.EventuallyAsync(() => Ask(command) == reply, $"{command} returns {reply} at server {id}");

    /// <summary>Returns the lines that contain a text, from the output of all processes of this server.</summary>
    public string[] LogLinesWith(string text) => [.. _log.Lines.Where(line => line.Contains(text, StringComparison.Ordinal))];

    /// <summary>Adds a line from the test to the server's log file.</summary>
    public void Annotate(string line) => Log($"---- {DateTime.UtcNow:HH:mm:ss.fff} {line}");

    public void Dispose()
    {
        Kill();
        Interlocked.Exchange(ref _process, null)?.Dispose();
        lock (_logLock)
            _logFile.Dispose();
    }

    private IPEndPoint ClientEndpoint => new(IPAddress.Parse(host), ports.Client);

    private async Task<string?> FetchAsync(string page) => IsRunning && !IsFrozen ? await Http.TryGetStringAsync(UriOf(page)) : null;

    private void Log(string line)
    {
        lock (_logLock)
        {
            _log.Write(line);
            if (_logFile.BaseStream is { CanWrite: true })
                _logFile.WriteLine(line);
        }
    }
}
