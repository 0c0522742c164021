using System.ComponentModel;
using System.Runtime.InteropServices;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>
/// Intercepts every fsync and fdatasync of the current process with a seccomp filter. The kernel blocks the calling thread until the call
/// is released, and then executes it. This needs neither root nor a change to the server. See seccomp_unotify(2).
/// </summary>
internal sealed unsafe partial class SyncInterceptor
{
    private const int SetNoNewPrivileges = 38;
    private const int SetModeFilter = 1;

    /// <summary>SECCOMP_FILTER_FLAG_TSYNC, NEW_LISTENER and TSYNC_ESRCH: filter all threads, and return a listener.</summary>
    private const int FilterFlags = 1 | 8 | 16;

    private const ushort LoadWord = 0x20;
    private const ushort JumpIfEqual = 0x15;
    private const ushort Return = 0x06;
    private const uint Allow = 0x7FFF_0000;
    private const uint NotifyListener = 0x7FC0_0000;

    private const nuint ReceiveNotification = 0xC050_2100;
    private const nuint SendResponse = 0xC018_2101;
    private const int NotificationWords = 10;
    private const uint ContinueCall = 1;

    private readonly int _listener;

    /// <summary>Installs the filter, which cannot be removed.</summary>
    public SyncInterceptor()
    {
        var (seccomp, fsync, fdatasync) = SystemCalls!.Value;
        var instructions = stackalloc Instruction[]
        {
            new(LoadWord, 0, 0, 0), // The number of the system call.
            new(JumpIfEqual, 1, 0, fsync),
            new(JumpIfEqual, 0, 1, fdatasync),
            new(Return, 0, 0, NotifyListener),
            new(Return, 0, 0, Allow),
        };
        var filter = new Filter(5, (nint)instructions);
        if (ControlProcess(SetNoNewPrivileges, 1, 0, 0, 0) != 0)
            throw new Win32Exception();
        _listener = (int)SystemCall(seccomp, SetModeFilter, FilterFlags, &filter);
        if (_listener < 0)
            throw new Win32Exception();
    }

    /// <summary>The reason why this machine cannot intercept system calls; null if it can.</summary>
    public static string? UnavailableReason =>
        OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(5, 7) && SystemCalls is not null
        && File.Exists("/proc/sys/kernel/seccomp/actions_avail")
            ? null : "delaying fsync needs Linux 5.7 with seccomp, on x64 or Arm64";

    private static (int Seccomp, uint Fsync, uint Fdatasync)? SystemCalls => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => (317, 74, 75),
        Architecture.Arm64 => (277, 82, 83),
        _ => null,
    };

    /// <summary>Waits for the next call, and returns its id.</summary>
    public ulong Receive()
    {
        var notification = stackalloc ulong[NotificationWords];

        // Receiving fails if a signal interrupts it or the blocked call. The kernel then repeats the call.
        do new Span<ulong>(notification, NotificationWords).Clear();
        while (ControlDevice(_listener, ReceiveNotification, notification) != 0);
        return notification[0];
    }

    /// <summary>Lets a call continue. A call that a signal has interrupted is ignored, and is received again under a new id.</summary>
    public void Release(ulong call)
    {
        var response = new Response(call, 0, 0, ContinueCall);
        _ = ControlDevice(_listener, SendResponse, &response);
    }

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int ControlProcess(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint SystemCall(nint number, nint operation, nint flags, void* argument);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int ControlDevice(int file, nuint request, void* argument);

    /// <summary>The kernel's <c>sock_filter</c>.</summary>
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);

    /// <summary>The kernel's <c>sock_fprog</c>.</summary>
    private readonly record struct Filter(ushort Length, nint Instructions);

    /// <summary>The kernel's <c>seccomp_notif_resp</c>.</summary>
    private readonly record struct Response(ulong Id, long Value, int Error, uint Flags);
}
