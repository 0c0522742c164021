using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>Two TAP devices, between which this process carries Ethernet frames with a delay. Many kernels lack netem.</summary>
internal sealed partial class LongLink : IDisposable
{
    private const string Control = "/dev/net/tun";
    private const int FrameBytesMax = 2048;
    private const int PollMilliseconds = 100;

    private readonly CancellationTokenSource _stop = new();
    private readonly List<SafeFileHandle> _devices = [];
    private readonly List<Task> _threads = [];

    /// <param name="one">The name of one device.</param>
    public LongLink(string one, string other, TimeSpan roundTrip)
    {
        _devices.AddRange(Open(one), Open(other));
        Carry(_devices[0], _devices[1], roundTrip / 2);
        Carry(_devices[1], _devices[0], roundTrip / 2);
    }

    public static string? UnavailableReason => File.Exists(Control) ? null : $"there is no {Control}";

    public void Dispose()
    {
        _stop.Cancel();
        Task.WaitAll(_threads);
        _devices.ForEach(static device => device.Dispose());
        _stop.Dispose();
    }

    private static SafeFileHandle Open(string name)
    {
        const int SetInterface = 0x400454CA, FlagsOffset = 16;
        const short TapWithoutHeader = 0x1002;
        var (device, request) = (File.OpenHandle(Control, access: FileAccess.ReadWrite, share: FileShare.ReadWrite), new byte[40]);
        Encoding.ASCII.GetBytes(name, request);
        BitConverter.TryWriteBytes(request.AsSpan(FlagsOffset), TapWithoutHeader);
        Assert.Equal(0, Configure(device, SetInterface, request));
        return device;
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Configure(SafeFileHandle device, nuint request, [In, Out] byte[] argument);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle device, [Out] byte[] frame, nint length);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeFileHandle device, [In] byte[] frame, nint length);

    /// <param name="request">A <c>struct pollfd</c>: the descriptor, and in the low half of the second element, the events.</param>
    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll([In, Out] int[] request, nuint count, int milliseconds);

    private void Carry(SafeFileHandle source, SafeFileHandle target, TimeSpan delay)
    {
        const int Readable = 1;
        var frames = new BlockingCollection<(byte[] Bytes, long SentAt)>();
        Start(() =>
        {
            var (buffer, request) = (new byte[FrameBytesMax], new[] { (int)source.DangerousGetHandle(), Readable });
            while (!_stop.IsCancellationRequested)
            {
                if (Poll(request, 1, PollMilliseconds) > 0 && Read(source, buffer, buffer.Length) is > 0 and var length)
                    frames.Add((buffer[..(int)length], Stopwatch.GetTimestamp()));
            }

            frames.CompleteAdding();
        });
        Start(() =>
        {
            foreach (var (bytes, sentAt) in frames.GetConsumingEnumerable())
            {
                while (Stopwatch.GetElapsedTime(sentAt) < delay)
                    Thread.Sleep(1);
                Write(target, bytes, bytes.Length); // A device that is down loses the frame.
            }
        });

        void Start(Action run) =>
            _threads.Add(Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }
}
