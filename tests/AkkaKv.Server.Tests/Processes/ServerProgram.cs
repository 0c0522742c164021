using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaKv.Server.Hosting;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs the real program as a child process, and captures its output and exit code. Disposing kills the process.</summary>
internal sealed partial class ServerProgram : IAsyncDisposable
{
    private const int SigTerm = 15;

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();

    public ServerProgram(params string[] arguments)
        : this(isPortable: false, arguments)
    {
    }

    /// <param name="isPortable">True if the servers must use no Linux-specific I/O.</param>
    /// <param name="arguments">The command line.</param>
    public ServerProgram(bool isPortable, params string[] arguments)
        : this(isPortable ? new() { [ServerRunner.PortableVariable] = "1" } : new Dictionary<string, string>(), arguments)
    {
    }

    /// <param name="environment">Environment variables to add.</param>
    /// <param name="arguments">The command line.</param>
    public ServerProgram(Dictionary<string, string> environment, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        start.ArgumentList.Add(typeof(ExitCode).Assembly.Location);
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        _process = Process.Start(start)!;
        DataReceivedEventHandler collect = (_, line) =>
        {
            if (line.Data is { } text)
                _lines.Enqueue(text);
        };
        _process.OutputDataReceived += collect;
        _process.ErrorDataReceived += collect;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The limit for every wait. It is generous because test machines may be busy.</summary>
    public static TimeSpan WaitTimeout { get; } = TimeSpan.FromSeconds(90);

    /// <summary>Everything that the process has printed so far.</summary>
    public string Output => string.Join('\n', _lines);

    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
        return _process.ExitCode;
    }

    public void Terminate() => Assert.Equal(0, SendSignal(_process.Id, SigTerm));

    public Task WaitForOutputAsync(string text) =>
        EventuallyAsync(() => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)), text);

    /// <summary>Waits for a condition. Fails with the process's output if it exits first or the wait times out.</summary>
    public async Task EventuallyAsync(Func<Task<bool>> condition, string description)
    {
        var deadline = Environment.TickCount64 + (long)WaitTimeout.TotalMilliseconds;
        while (!await condition())
        {
            Assert.False(_process.HasExited, $"The process exited while waiting for: {description}\n{Output}");
            Assert.True(Environment.TickCount64 < deadline, $"Timed out waiting for: {description}\n{Output}");
            await Task.Delay(50);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int processId, int signal);
}
