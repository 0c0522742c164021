using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace AkkaKv.Testing;

/// <summary>A child process and its output. Disposing kills the process and its children.</summary>
internal sealed partial class ChildProcess : IDisposable
{
    private const int SigInt = 2;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    private readonly ConcurrentQueue<(string Text, bool IsError)> _lines = new();
    private readonly Action<string> _onLine;
    private readonly Process _process;

    /// <param name="command">The program and its arguments.</param>
    /// <param name="environment">Environment variables to add.</param>
    /// <param name="onLine">Receives each line of the output; null for a <see cref="KeptLog"/> of its own.</param>
    /// <param name="directory">The working directory; null for that of this process.</param>
    public ChildProcess(
        string[] command, Dictionary<string, string>? environment = null, Action<string>? onLine = null, string? directory = null)
    {
        if (Path.GetFileName(command[0]) is "sh" or "bash" || Path.GetExtension(command[0]) == ".sh")
            Prerequisite.RequireLinux("a shell script");
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            // With all standard streams redirected, the runtime does not reconfigure the terminal for the child.
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = directory,
        };
        foreach (var (name, value) in environment ?? [])
            start.Environment[name] = value;
        _onLine = onLine ?? LogOf(command).Write;
        _process = Process.Start(start)!;
        TestScope.Add(this);
        _process.OutputDataReceived += (_, line) => Record(line.Data, isError: false);
        _process.ErrorDataReceived += (_, line) => Record(line.Data, isError: true);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>The exit code; null while the process runs.</summary>
    public int? ExitCode => HasExited ? _process.ExitCode : null;

    /// <summary>Everything that the process has printed so far, without the last line break.</summary>
    public string Output => string.Join('\n', _lines.Select(static line => line.Text));

    /// <summary>The part of <see cref="Output"/> that went to standard error.</summary>
    public string Errors => string.Join('\n', _lines.Where(static line => line.IsError).Select(static line => line.Text));

    /// <summary>The user and system CPU time used so far.</summary>
    public TimeSpan Cpu => Refreshed().TotalProcessorTime;

    /// <summary>The resident set size, in bytes.</summary>
    public long Memory => Refreshed().WorkingSet64;

    /// <summary>Returns the full path of a program on the PATH, or null if it is not found.</summary>
    public static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists);

    /// <summary>Runs a tool that may not be installed, and waits for it to exit.</summary>
    /// <returns>Whether the tool exists and succeeded, and its output.</returns>
    public static (bool Succeeded, string Output) TryRun(string tool, params string[] arguments)
    {
        try
        {
            using var child = new ChildProcess([tool, .. arguments], onLine: static _ => { });
            child.WaitForExit();
            return (child.ExitCode == 0, child.Output);
        }
        catch (Win32Exception missing)
        {
            return (false, missing.Message);
        }
    }

    /// <summary>Sends SIGKILL, so that the process cannot send or write anything more, and waits for its end.</summary>
    public void Kill()
    {
        _process.Kill();
        WaitForExit();
    }

    /// <summary>Kills the process and its children without waiting. Another thread may be disposing it.</summary>
    public void Abort()
    {
        try
        {
            // The search for children reads the status of every process, and finds none of a process that has exited.
            if (!HasExited)
                _process.Kill(entireProcessTree: true);
        }
        catch (InvalidOperationException)
        {
            // The process is already disposed.
        }
    }

    public void Terminate() => Assert.True(Signal(SigTerm), $"The process has exited before SIGTERM:\n{Output}");

    public void Interrupt() => Assert.True(Signal(SigInt), $"The process has exited before SIGINT:\n{Output}");

    /// <summary>
    /// Suspends the process with SIGSTOP. Its connections stay open. Each thread stops only when it is next scheduled, so this waits.
    /// </summary>
    public void Freeze()
    {
        Signal(SigStop);
        if (!SpinWait.SpinUntil(() => !HasRunningThread(), Wait.Timeout))
            throw new TimeoutException($"The process has not stopped after SIGSTOP:\n{Output}");
    }

    public void Thaw() => Signal(SigCont);

    /// <summary>Stops all threads of a process that is about to be killed.</summary>
    [SupportedOSPlatform("windows")]
    public void SuspendOnWindows() => Assert.Equal(0, SuspendProcess(_process.Handle));

    /// <summary>Waits for the process to exit, and for the rest of its output.</summary>
    /// <exception cref="TimeoutException">The process is still running.</exception>
    public async Task<int> ExitCodeAsync(TimeSpan? timeout = null)
    {
        var exit = _process.WaitForExitAsync();
        await exit.WaitAsync(timeout ?? Wait.Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return exit.IsCompleted ? _process.ExitCode : throw new TimeoutException($"The process is still running:\n{Output}");
    }

    public Task WaitForOutputAsync(string text) => EventuallyAsync(() => Output.Contains(text, StringComparison.Ordinal), text);

    public void WaitUntil(Func<bool> condition, string what) => Wait.For(() => EventuallyAsync(condition, what));

    public Task EventuallyAsync(Func<bool> condition, string what) => EventuallyAsync(() => Task.FromResult(condition()), what);

    /// <summary>Waits for a condition.</summary>
    /// <exception cref="TimeoutException">The process has exited first, or the time is over. The message has the output.</exception>
    public async Task EventuallyAsync(Func<Task<bool>> condition, string what, TimeSpan? timeout = null, TimeSpan? interval = null)
    {
        try
        {
            await Wait.UntilAsync(async () => await condition() || (HasExited ? throw Exited() : false), what, timeout, interval);
        }
        catch (TimeoutException failure)
        {
            throw new TimeoutException($"{failure.Message}\n{Output}", failure);
        }

        TimeoutException Exited() => new($"The process exited with {ExitCode} before: {what}");
    }

    public void Dispose()
    {
        Abort();
        WaitForExit();
        _process.Dispose();
    }

    private static KeptLog LogOf(string[] command)
    {
        var program = Array.Find(command, static word => word.EndsWith(".dll", StringComparison.Ordinal)) ?? command[0];
        var log = new KeptLog(Path.GetFileNameWithoutExtension(program));
        log.Write($"---- {DateTime.UtcNow:HH:mm:ss.fff} {string.Join(' ', command)}");
        return log;
    }

    /// <summary>The second wait is for the rest of the output.</summary>
    private void WaitForExit()
    {
        if (!_process.WaitForExit(Wait.Timeout) || !_process.WaitForExitAsync().Wait(Wait.Timeout))
            throw new TimeoutException($"The process is still running, or a child of it holds its output open:\n{Output}");
    }

    private void Record(string? line, bool isError)
    {
        if (line is null)
            return;
        _lines.Enqueue((line, isError));
        _onLine(line);
    }

    private Process Refreshed()
    {
        _process.Refresh();
        return _process;
    }

    private bool Signal(int signal)
    {
        Prerequisite.RequireLinux("signals");
        return !HasExited && SendSignal(_process.Id, signal) == 0;
    }

    private bool HasRunningThread()
    {
        try
        {
            var threads = Directory.GetDirectories($"/proc/{_process.Id}/task").Select(thread => File.ReadAllText($"{thread}/stat"));
            return threads.Any(state => state[state.LastIndexOf(')') + 2] is 'R' or 'S' or 'D');
        }
        catch (IOException)
        {
            return false; // The process has exited.
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int process, int signal);

    [LibraryImport("ntdll", EntryPoint = "NtSuspendProcess")]
    private static partial int SuspendProcess(nint process);
}
