using System.Runtime.InteropServices;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Storage;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Ends the process at once with a failure (rule R13). The state in memory can no longer be trusted, not even for a graceful shutdown, so
/// neither the logger, nor Akka.NET, nor the runtime's exit handlers are involved.
/// <para>
/// A failed allocation is fatal on every thread, and is seen before any <c>catch</c> block: supervisors, tasks and event loops would
/// swallow it, and leave their work half done. Everything that this needs is allocated beforehand.
/// </para>
/// </summary>
internal static unsafe class FatalExit
{
    private const string DiscardAdvice = "Start this server with --discard-damaged, which moves its files aside. It is refilled if all "
        + "other voters run and a majority has data; otherwise `akkakv status` says what to do.";

    private const string SalvageAdvice = "This is the store's only server, so nothing would refill it after --discard-damaged. If you "
        + "can make the file readable, just start again. Otherwise, to keep what is intact, run "
        + "`akkakv recover --salvage --data DIR --config FILE`, and start it again. If a backup is more recent, see "
        + "\"Damaged data\" in docs/troubleshoot.md.";

    /// <summary>How long the message may take. A write blocks for as long as nobody reads standard error.</summary>
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(5);

    private static readonly Stream Errors = Console.OpenStandardError();
    private static readonly ManualResetEvent HasFailed = new(initialState: false);
    private static readonly OutOfMemoryReport StartupReport = new();

    private static readonly delegate* unmanaged<int, void> ExitProcess = (delegate* unmanaged<int, void>)NativeLibrary.GetExport(
        OperatingSystem.IsWindows() ? NativeLibrary.Load("ucrtbase") : NativeLibrary.GetMainProgramHandle(), "_exit");

    private static int _isInstalled;

    /// <summary>The exit code; <see cref="ExitCode.Success"/> until the first failure.</summary>
    private static int _code;

    /// <summary>Returns whether the store has other servers, which may have an intact copy.</summary>
    public static Func<bool> HasPeers { get; set; } = static () => true;

    /// <summary>The server that the message describes; null before there is one.</summary>
    public static ReplicaView? View { get; set; }

    /// <summary>Watches all threads of the process from now on.</summary>
    public static void Install()
    {
        if (Interlocked.Exchange(ref _isInstalled, 1) == 1) return;
        Errors.Write([]);
        new Thread(ExitAfterTimeout) { IsBackground = true, Name = "fatal exit" }.Start();

        // The subclass InsufficientMemoryException reports a limit that was checked, and no failed allocation.
        AppDomain.CurrentDomain.FirstChanceException += static (_, thrown) =>
        {
            if (thrown.Exception is OutOfMemoryException and not InsufficientMemoryException) Fail(thrown.Exception);
        };
    }

    /// <summary>Writes the reason to standard error, and exits with its code. Never returns.</summary>
    public static void Fail(Exception reason)
    {
        var code = reason switch
        {
            DamagedDataException => ExitCode.DamagedData,
            SoftwareTooOldException or StorageRefusedException or ConfigurationProblemException => ExitCode.BadConfiguration,
            _ => ExitCode.RuntimeFailure,
        };

        // Several threads may fail at once, and writing the message may fail too. The first failure counts.
        if (Interlocked.CompareExchange(ref _code, code, ExitCode.Success) != ExitCode.Success) Thread.Sleep(Timeout.Infinite);
        HasFailed.Set();
        try
        {
            if (reason is OutOfMemoryException) Errors.Write(View is { } view ? view.DescribeOutOfMemory() : StartupReport.Write(null));
            else Console.Error.WriteLine(Describe(reason));
            if (View?.FailureAdvice is { } advice) Console.Error.WriteLine(advice);
        }
        finally
        {
            ExitProcess(code);
        }
    }

    private static string Describe(Exception reason) => reason switch
    {
        DamagedDataException => $"{reason.Message}. {(HasPeers() ? DiscardAdvice : SalvageAdvice)}",
        SoftwareTooOldException or StorageRefusedException or ConfigurationProblemException or IOException => reason.Message,
        StorageFailureException { IsDiskFull: true } =>
            $"The disk and its reserve are full: {reason.Message}. Nothing is lost. Free some space, and start the server again.",
        StorageFailureException => $"The disk failed: {reason.Message}",
        InvariantException => $"Invariant violated: {reason}",
        _ => reason.ToString(),
    };

    private static void ExitAfterTimeout()
    {
        HasFailed.WaitOne();
        Thread.Sleep(MessageTimeout);
        ExitProcess(_code);
    }
}
