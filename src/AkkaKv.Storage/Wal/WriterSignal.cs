using System.Runtime.InteropServices;
using AkkaKv.Storage.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// An auto-reset event that wakes the log writer. On Linux it is an eventfd, because .NET's monitors and events hold a mutex while waking a
/// thread. On a busy machine the woken thread then blocks on that mutex, so one wake-up costs three context switches.
/// </summary>
internal sealed unsafe class WriterSignal : IDisposable
{
    private readonly SafeFileHandle? _event;

    /// <summary>The fallback for other operating systems.</summary>
    private readonly AutoResetEvent? _portable;

    public WriterSignal()
    {
        if (LocalFiles.IsPortable) _portable = new AutoResetEvent(initialState: false);
        else _event = Create();
    }

    /// <summary>Wakes the waiting thread, or makes its next wait return immediately.</summary>
    public void Set()
    {
        if (_event is null)
        {
            _portable!.Set();
            return;
        }

        var one = 1UL;
        Check(NativeFile.WriteEvent(_event, &one, sizeof(ulong)));
    }

    /// <summary>Waits for the signal and resets it. Returns false on timeout.</summary>
    /// <param name="timeout">The maximum wait, rounded down to milliseconds; null to wait indefinitely.</param>
    public bool Wait(TimeSpan? timeout)
    {
        if (_event is null) return _portable!.WaitOne(timeout ?? Timeout.InfiniteTimeSpan);
        var poll = new NativeFile.PollEntry { Descriptor = (int)_event.DangerousGetHandle(), Events = NativeFile.PollIn };
        if (Check(NativeFile.Poll(&poll, 1, timeout is { } time ? (int)time.TotalMilliseconds : -1)) == 0) return false;

        ulong count;
        Check(NativeFile.ReadEvent(_event, &count, sizeof(ulong)));
        return true;
    }

    public void Dispose()
    {
        _event?.Dispose();
        _portable?.Dispose();
    }

    private static SafeFileHandle Create()
    {
        var descriptor = NativeFile.EventFd(0, NativeFile.CloseOnExec | NativeFile.NonBlocking);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failure();
    }

    /// <summary>
    /// Throws if a call failed. EINTR and EAGAIN count as spurious wake-ups, after which the writer checks for work and waits again.
    /// </summary>
    private static nint Check(nint result)
    {
        if (result >= 0) return result;
        if (Marshal.GetLastPInvokeError() is NativeFile.Interrupted or NativeFile.WouldBlock) return 1;
        throw Failure();
    }

    private static StorageFailureException Failure() => new("signal", "the log writer", Marshal.GetLastPInvokeError());
}
