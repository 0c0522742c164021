using System.Diagnostics;
using System.Runtime.InteropServices;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>The operating system services that the tests use: signals, and external tools that may not be installed.</summary>
internal static partial class HostSystem
{
    public const int SigInt = 2;
    public const int SigKill = 9;
    public const int SigTerm = 15;
    public const int SigCont = 18;
    public const int SigStop = 19;

    public static bool IsRoot => Environment.UserName == "root";

    /// <summary>
    /// Suspends a process and waits until all its threads have stopped. Each thread stops only when it is next scheduled.
    /// </summary>
    public static void Freeze(int process)
    {
        Signal(process, SigStop);
        while (HasRunningThread(process))
            Thread.Sleep(1);
    }

    /// <summary>Sends a signal to a child process.</summary>
    /// <returns>False if the process no longer exists.</returns>
    public static bool Signal(int process, int signal) => Kill(process, signal) == 0;

    /// <summary>Runs an external tool and waits for it to exit.</summary>
    /// <returns>Whether the tool exists and succeeded, and its output.</returns>
    public static (bool Succeeded, string Output) TryRun(string tool, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(tool, arguments)
            {
                // Redirect all standard streams, so that the runtime does not reconfigure the terminal for the child.
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            var errors = process.StandardError.ReadToEndAsync();
            var output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return (process.ExitCode == 0, output + errors.Result);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            return (false, missing.Message);
        }
    }

    private static bool HasRunningThread(int process)
    {
        try
        {
            var threads = Directory.GetDirectories($"/proc/{process}/task").Select(thread => File.ReadAllText($"{thread}/stat"));
            return threads.Any(state => state[state.LastIndexOf(')') + 2] is 'R' or 'S' or 'D');
        }
        catch (IOException)
        {
            return false; // The process has exited.
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int process, int signal);
}
