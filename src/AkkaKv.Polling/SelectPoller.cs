using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// A portable poller based on <c>Socket.Select</c>. Each wait scans all sockets, and the disconnect of a peer that is not being read is
/// detected late. Suitable for development and for a few clients.
/// </summary>
internal sealed class SelectPoller : Poller
{
    /// <summary>
    /// The interval between checks for closed peers. Select does not report them while their sockets are not polled for reading.
    /// </summary>
    private const int PeerCheckMilliseconds = 50;

    /// <summary>
    /// The longest single wait. A wake-up is a datagram, which a system that is short of buffers may refuse or drop. The loop is woken only
    /// once for each wait, so without this limit it would then never see another post.
    /// </summary>
    private const int WaitMillisecondsMax = 1000;

    private readonly Dictionary<Socket, (ulong Key, int Interest)> _sockets = [];
    private readonly List<(ulong Key, int Ready)> _events = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];
    private readonly List<Socket> _failed = [];
    private readonly Dictionary<Socket, int> _ready = [];
    private readonly Socket _wake = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    private readonly Lock _waking = new();

    public SelectPoller()
    {
        _wake.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _wake.Connect(_wake.LocalEndPoint!); // The socket is connected to itself.
        _wake.Blocking = false;
    }

    public override void Add(Socket socket, ulong key, int interest) => _sockets.Add(socket, (key, interest));

    public override void Change(Socket socket, ulong key, int interest) => _sockets[socket] = (key, interest);

    public override void Remove(Socket socket) => _sockets.Remove(socket);

    public override int Wait(int milliseconds)
    {
        _readable.Clear();
        _writable.Clear();
        _failed.Clear();
        var timeout = milliseconds < 0 ? WaitMillisecondsMax : Math.Min(milliseconds, WaitMillisecondsMax);
        foreach (var (socket, (_, interest)) in _sockets)
        {
            if ((interest & NativeSocket.In) != 0)
                _readable.Add(socket);
            if ((interest & NativeSocket.Out) != 0)
                _writable.Add(socket);
            if ((interest & NativeSocket.PeerClosed) != 0)
                timeout = Math.Min(timeout, PeerCheckMilliseconds);
        }

        _readable.Add(_wake);
        _failed.AddRange(_writable);
        Socket.Select(_readable, _writable, _failed, TimeSpan.FromMilliseconds(timeout));
        Span<byte> wakeByte = stackalloc byte[1];
        while (_wake.Available > 0)
            _wake.Receive(wakeByte);

        _ready.Clear();
        MarkReady(_readable, NativeSocket.In);
        MarkReady(_writable, NativeSocket.Out);
        MarkReady(_failed, NativeSocket.Error);
        _events.Clear();
        foreach (var (socket, (key, interest)) in _sockets)
        {
            var ready = _ready.GetValueOrDefault(socket)
                | ((interest & NativeSocket.PeerClosed) != 0 && IsPeerClosed(socket) ? NativeSocket.PeerClosed : 0);
            if (ready != 0)
                _events.Add((key, ready));
        }

        return _events.Count;
    }

    public override int GetEvent(int index, out ulong key)
    {
        (key, var ready) = _events[index];
        return ready;
    }

    /// <summary>Wine refuses a non-blocking send while that of another thread has not returned, even if its byte has been read.</summary>
    public override void Wake()
    {
        lock (_waking)
            _wake.Send([1], SocketFlags.None, out _);
    }

    public override void Dispose() => _wake.Dispose();

    private static bool IsPeerClosed(Socket socket)
    {
        try
        {
            return socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0;
        }
        catch (SocketException)
        {
            return true; // Windows may report a reset to either call.
        }
    }

    private void MarkReady(List<Socket> sockets, int ready)
    {
        foreach (var socket in sockets)
            _ready[socket] = _ready.GetValueOrDefault(socket) | ready;
    }
}
