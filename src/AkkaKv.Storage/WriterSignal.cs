using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage;

/// <summary>
/// Wakes the thread that writes the log; set before that waits, it is not lost. It is an eventfd, because the runtime's monitors and
/// events hold a mutex while they wake a thread: on a busy machine that thread runs at once, meets the mutex and goes to sleep again,
/// and one wake-up costs three changes of threads.
/// </summary>
internal sealed unsafe class WriterSignal : IDisposable
{
    private readonly SafeFileHandle? _event = OperatingSystem.IsLinux() ? Create() : null;

    /// <summary>Does the same elsewhere.</summary>
    private readonly AutoResetEvent? _portable = OperatingSystem.IsLinux() ? null : new AutoResetEvent(initialState: false);

    /// <summary>Wakes the waiting thread, or lets its next wait return at once.</summary>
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

    /// <summary>Waits until the signal is set, and takes it back; false when that took too long.</summary>
    /// <param name="timeout">How long, in whole milliseconds; null for any time.</param>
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

    /// <summary>An interrupted call counts as a wake-up for nothing, after which the thread looks and waits again.</summary>
    private static nint Check(nint result)
    {
        if (result >= 0) return result;
        if (Marshal.GetLastPInvokeError() is NativeFile.Interrupted or NativeFile.WouldBlock) return 1;
        throw Failure();
    }

    private static StorageFailureException Failure() => new("signal", "the log's writer", Marshal.GetLastPInvokeError());
}
