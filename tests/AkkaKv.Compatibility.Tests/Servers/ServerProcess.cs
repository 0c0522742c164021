using System.Collections.Concurrent;
using System.Diagnostics;

namespace AkkaKv.Compatibility.Tests.Servers;

/// <summary>A child process and its output. Disposing of it kills the process.</summary>
internal sealed class ServerProcess : IDisposable
{
    /// <summary>The timeout only detects a hang, so it is long enough for an overloaded machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<string?> _lines = new();
    private readonly Process _process;

    public ServerProcess(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    public int WaitForExit()
    {
        Assert.True(_process.WaitForExit(Timeout), $"The process did not exit:\n{Output}");
        _process.WaitForExit(); // Only this overload waits for the rest of the output.
        return _process.ExitCode;
    }

    /// <summary>Polls until the condition holds. Fails with the output of the process if that exits first.</summary>
    public void WaitUntil(Func<bool> condition, string description)
    {
        var elapsed = Stopwatch.StartNew();
        while (!condition())
        {
            Assert.False(_process.HasExited || elapsed.Elapsed > Timeout, $"Gave up waiting until {description}:\n{Output}");
            Thread.Sleep(50);
        }
    }

    /// <summary>Sends SIGTERM and waits for a clean exit.</summary>
    public void Terminate()
    {
        using var kill = Process.Start("sh", ["-c", $"kill {_process.Id}"]);
        Assert.True(WaitForExit() == 0, $"The server did not stop cleanly:\n{Output}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
