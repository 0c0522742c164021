namespace AkkaKv.Testing;

/// <summary>The ports of a server. A Sentinel port of 0 is off.</summary>
internal sealed record ServerPorts(int Cluster, int Client, int Http, int Sentinel = 0)
{
    private const int DefaultStreamOffset = 100;

    public int Stream => Cluster + DefaultStreamOffset;

    public static ServerPorts Free(bool hasSentinel = false)
    {
        var ports = FreePorts.Take(3);
        while (!FreePorts.TryTake([ports[0] + DefaultStreamOffset]))
            ports[0] = FreePorts.Take(1)[0];
        return new ServerPorts(ports[0], ports[1], ports[2], hasSentinel ? FreePorts.Take(1)[0] : 0);
    }
}
