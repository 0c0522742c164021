using System.Runtime.InteropServices;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Keeps the process running after the signals with which log rotation and service managers ask a daemon to reopen or reload its files. By
/// default they end a process. The runtime itself ignores SIGPIPE.
/// </summary>
internal static class IgnoredSignals
{
    /// <summary>On macOS the runtime uses SIGUSR1 itself. On Windows, SIGHUP stands for a closed console, which ends the process.</summary>
    private static readonly (PosixSignal Signal, string Name)[] Signals =
        OperatingSystem.IsLinux() ? [(PosixSignal.SIGHUP, "SIGHUP"), ((PosixSignal)10, "SIGUSR1"), ((PosixSignal)12, "SIGUSR2")]
        : OperatingSystem.IsWindows() ? []
        : [(PosixSignal.SIGHUP, "SIGHUP")];

    /// <summary>A registration ends when it is collected.</summary>
    private static PosixSignalRegistration[]? _registrations;
    private static volatile Action<string>? _report;

    /// <summary>Ignores the signals until the process ends.</summary>
    /// <param name="report">Receives a line for each signal. It replaces that of an earlier call.</param>
    public static void Install(Action<string> report)
    {
        _report = report;
        _registrations ??= Array.ConvertAll(Signals, static one => PosixSignalRegistration.Create(one.Signal, context =>
        {
            context.Cancel = true;
            Report(one.Name);
        }));
    }

    private static void Report(string name)
    {
        try
        {
            _report!($"Ignored {name}. To apply changed settings, restart the server; to stop it, send SIGTERM");
        }
        catch (IOException)
        {
            // The terminal has been closed, which is what raised SIGHUP.
        }
    }
}
