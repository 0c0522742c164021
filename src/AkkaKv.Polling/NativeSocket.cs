using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Polling;

/// <summary>
/// Direct Linux socket and epoll calls. .NET's async sockets poll on one thread and continue on another, and that handoff costs more than a
/// GET. Only <see cref="Poll"/> blocks. Other calls are retried when a signal interrupts them.
/// </summary>
internal static unsafe partial class NativeSocket
{
    public const int In = 0x1;
    public const int Out = 0x4;
    public const int Error = 0x8;
    public const int HangUp = 0x10;

    /// <summary>EPOLLRDHUP: the peer has shut down its sending side. Reported only when requested.</summary>
    public const int PeerClosed = 0x2000;
    public const int Edge = 1 << 31;

    public const int Add = 1;
    public const int Delete = 2;
    public const int Modify = 3;

    /// <summary>Returned instead of a byte count when the call would block.</summary>
    public const int WouldBlock = -1;

    /// <summary>Returned instead of a byte count when the connection is broken.</summary>
    public const int Broken = -2;

    /// <summary>The default of <see cref="LimitUnsent"/>. Linux would buffer 4 MiB for each peer that does not read.</summary>
    public const int UnsentBytesMax = 256 * 1024;

    private const int Interrupted = 4;
    private const int Again = 11;

    private const int DoNotWait = 0x40;
    private const int More = 0x8000;
    private const int NoSignal = 0x4000; // MSG_NOSIGNAL: a closed peer causes an error instead of SIGPIPE.
    private const int CloseOnExec = 0x80000;

    /// <summary>
    /// Makes a socket writable only while it holds less unsent data than this (TCP_NOTSENT_LOWAT). It may still fill its last segment, of
    /// up to 64 KiB. Data in flight is not limited, so high-latency links keep their throughput.
    /// </summary>
    public static void LimitUnsent(Socket socket, int bytes = UnsentBytesMax)
    {
        const int NotSentLowWater = 25;
        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, BitConverter.GetBytes(bytes));
        }
        catch (SocketException)
        {
            // Linux emulation layers may lack this option. The socket works without it.
        }
    }

    /// <summary>Returns the memory of a socket's unread input and unacknowledged output (SO_MEMINFO); 0 if it is unknown.</summary>
    public static long MeasureBuffers(int socket)
    {
        const int SocketLevel = 1, MemoryInfo = 55;
        const int Received = 0, Prepaid = 4, Queued = 5, Fields = 6;
        var fields = stackalloc int[Fields];
        var length = Fields * sizeof(int);
        if (GetOption(socket, SocketLevel, MemoryInfo, fields, &length) != 0)
            return 0;

        // The kernel charges whole pages. It takes back the rest of an empty socket's page without notice.
        var used = (long)fields[Received] + fields[Queued];
        return used == 0 ? 0 : used + Math.Max(0, fields[Prepaid]);
    }

    /// <summary>Returns true if a socket holds output that it has not sent yet (SIOCOUTQNSD).</summary>
    public static bool HasUnsent(int socket)
    {
        const int NotSent = 0x894B;
        var bytes = 0;

        // A broken connection has dropped its output, but still reports it.
        return ControlDevice(socket, NotSent, &bytes) == 0 && bytes > 0 && !IsClosed(socket);
    }

    /// <summary>Reads the available bytes.</summary>
    /// <returns>The number of bytes, 0 at the end of the stream, <see cref="WouldBlock"/> or <see cref="Broken"/>.</returns>
    public static int Receive(int socket, Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            while (true)
            {
                var received = Receive(socket, start, buffer.Length, DoNotWait);
                if (received >= 0)
                    return (int)received;
                if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                    return error == Again ? WouldBlock : Broken;
            }
        }
    }

    /// <summary>Sends as many bytes as fit in the send buffer.</summary>
    /// <param name="socket">The file descriptor.</param>
    /// <param name="bytes">The data.</param>
    /// <param name="isCorked">See <see cref="PolledConnection.IsCorked"/>.</param>
    /// <returns>The number of bytes, <see cref="WouldBlock"/> or <see cref="Broken"/>.</returns>
    public static int Send(int socket, ReadOnlySpan<byte> bytes, bool isCorked = false)
    {
        fixed (byte* start = bytes)
        {
            while (true)
            {
                var sent = Send(socket, start, bytes.Length, DoNotWait | NoSignal | (isCorked ? More : 0));
                if (sent >= 0)
                    return (int)sent;
                if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                    return error == Again ? WouldBlock : Broken;
            }
        }
    }

    public static SafeFileHandle CreatePoll() => WrapHandle(CreatePoll(CloseOnExec), "epoll_create1");

    public static SafeFileHandle CreateEvent() => WrapHandle(CreateEvent(0, CloseOnExec), "eventfd");

    public static void Control(SafeFileHandle poll, int operation, int descriptor, byte* epollEvent)
    {
        if (ControlPoll(poll, operation, descriptor, epollEvent) != 0)
            throw Failure("epoll_ctl");
    }

    /// <summary>Waits for events, indefinitely if <paramref name="milliseconds"/> is negative.</summary>
    /// <returns>The number of events; 0 after a timeout or a signal.</returns>
    public static int Poll(SafeFileHandle poll, byte* events, int eventsMax, int milliseconds)
    {
        var count = WaitForPoll(poll, events, eventsMax, milliseconds);
        if (count >= 0)
            return count;
        return Marshal.GetLastPInvokeError() == Interrupted ? 0 : throw Failure("epoll_wait");
    }

    /// <summary>Makes an eventfd readable.</summary>
    public static void SignalEvent(SafeFileHandle descriptor)
    {
        var one = 1L;
        while (Write(descriptor, (byte*)&one, sizeof(long)) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Failure("write to an eventfd");
        }
    }

    /// <summary>The first byte of TCP_INFO is the state of the connection.</summary>
    private static bool IsClosed(int socket)
    {
        const int Info = 11, Closed = 7;
        var (state, length) = ((byte)0, 1);
        return GetOption(socket, (int)SocketOptionLevel.Tcp, Info, &state, &length) != 0 || state == Closed;
    }

    private static SafeFileHandle WrapHandle(int descriptor, string call) =>
        descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failure(call);

    private static IOException Failure(string call) => new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(int socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(int socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "getsockopt")]
    private static partial int GetOption(int socket, int level, int name, void* value, int* length);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int ControlDevice(int descriptor, nuint request, int* value);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle descriptor, byte* buffer, nint length);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int CreateEvent(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int CreatePoll(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int ControlPoll(SafeFileHandle poll, int operation, int descriptor, byte* epollEvent);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitForPoll(SafeFileHandle poll, byte* events, int eventsMax, int milliseconds);
}
