using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Testing;

/// <summary>Allocates ports for the servers that tests start.</summary>
internal static class FreePorts
{
    private const int First = 20_000;

    // Stay below Linux's ephemeral port range, so that a restarted server finds its port still free.
    private const int End = 32_000;

    // A killed server that will be restarted does not listen on its port, so named mutexes record which ports are reserved.
    private static readonly List<Mutex> Reservations = [];

    /// <summary>
    /// Returns distinct ports that have no listener and that no test process has reserved. They stay reserved until this process exits.
    /// </summary>
    public static int[] Take(int count)
    {
        var ports = new int[count];
        for (var i = 0; i < count; i++)
        {
            do ports[i] = Random.Shared.Next(First, End);
            while (!TryTake([ports[i]]));
        }

        return ports;
    }

    /// <summary>Reserves the given ports like <see cref="Take"/>. Returns false if one of them is not free.</summary>
    public static bool TryTake(IEnumerable<int> ports) => ports.All(static port => TryReserve(port) && CanBind(port));

    /// <summary>Listing all listeners instead takes Linux tens of milliseconds.</summary>
    private static bool CanBind(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool TryReserve(int port)
    {
        // The mutex's existence is the reservation. It is never acquired.
        var mutex = new Mutex(false, $@"Global\akkakv-test-port-{port}", out var isNew);
        if (isNew)
        {
            lock (Reservations)
                Reservations.Add(mutex);
        }
        else
        {
            mutex.Dispose();
        }

        return isNew;
    }
}
