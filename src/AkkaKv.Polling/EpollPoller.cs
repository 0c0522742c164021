using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Polling;

/// <summary>The Linux poller. The cost of a wait does not depend on the number of sockets.</summary>
internal sealed unsafe class EpollPoller : Poller
{
    private const int EventsMax = 256;

    /// <summary>The key of the wake-up event, which belongs to no member.</summary>
    private const ulong WakeKey = ulong.MaxValue;

    /// <summary>The size of <c>epoll_event</c>. The struct is packed on x64; on other CPUs the key is aligned to 8 bytes.</summary>
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    private readonly SafeFileHandle _handle = NativeSocket.CreatePoll();
    private readonly SafeFileHandle _wake = NativeSocket.CreateEvent();
    private readonly byte[] _events = GC.AllocateUninitializedArray<byte>(EventsMax * EventBytes, pinned: true);

    // Edge-triggered, so a wake-up costs one write and the eventfd never has to be read.
    public EpollPoller() => Control(NativeSocket.Add, (int)_wake.DangerousGetHandle(), WakeKey, NativeSocket.In | NativeSocket.Edge);

    public override void Add(Socket socket, ulong key, int interest) => Control(NativeSocket.Add, DescriptorOf(socket), key, interest);

    public override void Change(Socket socket, ulong key, int interest) =>
        Control(NativeSocket.Modify, DescriptorOf(socket), key, interest);

    public override void Remove(Socket socket) => Control(NativeSocket.Delete, DescriptorOf(socket), 0, 0);

    public override int Wait(int milliseconds) => NativeSocket.Poll(_handle, EventAddress(0), EventsMax, milliseconds);

    public override int GetEvent(int index, out ulong key)
    {
        var address = EventAddress(index);
        key = Unsafe.ReadUnaligned<ulong>(address + EventBytes - sizeof(ulong));
        return *(int*)address;
    }

    public override void Wake() => NativeSocket.SignalEvent(_wake);

    public override void Dispose()
    {
        _handle.Dispose();
        _wake.Dispose();
    }

    private static int DescriptorOf(Socket socket) => (int)socket.SafeHandle.DangerousGetHandle();

    private byte* EventAddress(int index) => (byte*)Unsafe.AsPointer(ref _events[index * EventBytes]); // The array is pinned.

    private void Control(int operation, int descriptor, ulong key, int interest)
    {
        var epollEvent = stackalloc byte[16];
        *(int*)epollEvent = interest;
        Unsafe.WriteUnaligned(epollEvent + EventBytes - sizeof(ulong), key);
        NativeSocket.Control(_handle, operation, descriptor, epollEvent);
    }
}
