using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Polling;

/// <summary>
/// The calls of Linux below .NET's sockets. Theirs wait in another thread than the one that goes on, and to be handed over costs
/// more than a GET. None of these waits, except for <see cref="Poll"/>; a call that a signal interrupted is repeated.
/// </summary>
public static unsafe partial class NativeSocket
{
    public const int In = 0x1;
    public const int Out = 0x4;
    public const int Error = 0x8;
    public const int HangUp = 0x10;

    /// <summary>The peer sends nothing more; told only to who asks.</summary>
    public const int PeerClosed = 0x2000;
    public const int Edge = 1 << 31;

    public const int Add = 1;
    public const int Delete = 2;
    public const int Modify = 3;

    /// <summary>Instead of a number of bytes: nothing can be done now.</summary>
    public const int WouldBlock = -1;

    /// <summary>Instead of a number of bytes: the connection is broken.</summary>
    public const int Broken = -2;

    private const int Interrupted = 4;
    private const int Again = 11;

    private const int DoNotWait = 0x40;
    private const int More = 0x8000;
    private const int NoSignal = 0x4000; // A client that is gone is an error of the call, not a signal that ends the process.
    private const int CloseOnExec = 0x80000;

    /// <summary>
    /// Has Linux take no more than 256 KiB that it cannot send yet (TCP_NOTSENT_LOWAT). Else it takes 4 MiB for each peer that does not
    /// read: memory that no limit of ours counts, and time to fill it. What is under way on a long link is not bounded by it.
    /// </summary>
    public static void LimitUnsent(Socket socket)
    {
        const int NotSentLowWater = 25;
        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, BitConverter.GetBytes(256 * 1024));
        }
        catch (SocketException)
        {
            // What only pretends to be Linux may not know it, and works without.
        }
    }

    /// <summary>Takes what has arrived.</summary>
    /// <returns>How many bytes; 0 at the end of the stream.</returns>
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

    /// <summary>Sends as much as there is room for.</summary>
    /// <param name="socket">Where to.</param>
    /// <param name="bytes">What.</param>
    /// <param name="isCorked">See <see cref="PolledConnection.IsCorked"/>.</param>
    /// <returns>How many bytes.</returns>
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

    /// <summary>Waits for events, for ever when <paramref name="milliseconds"/> is negative.</summary>
    /// <returns>How many; 0 also when a signal came.</returns>
    public static int Poll(SafeFileHandle poll, byte* events, int eventsMax, int milliseconds)
    {
        var count = WaitForPoll(poll, events, eventsMax, milliseconds);
        if (count >= 0)
            return count;
        return Marshal.GetLastPInvokeError() == Interrupted ? 0 : throw Failure("epoll_wait");
    }

    /// <summary>Makes an event descriptor ready.</summary>
    public static void SignalEvent(SafeFileHandle descriptor)
    {
        var one = 1L;
        while (Write(descriptor, (byte*)&one, sizeof(long)) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Failure("write to an eventfd");
        }
    }

    private static SafeFileHandle WrapHandle(int descriptor, string call) =>
        descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failure(call);

    private static IOException Failure(string call) => new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(int socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(int socket, byte* buffer, nint length, int flags);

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
