namespace AkkaKv.Gateway.Connections;

/// <summary>The event loops of one gateway.</summary>
internal sealed class ClientLoopGroup
{
    private readonly ClientLoop[] _loops;

    public IReadOnlyList<ClientLoop> All => _loops;

    /// <summary>Starts <paramref name="count"/> loops, each on its own thread.</summary>
    public ClientLoopGroup(int count, bool isPortable)
    {
        _loops = new ClientLoop[count];
        for (var i = 0; i < count; i++)
            _loops[i] = new ClientLoop($"clients-{i + 1}", isPortable);
    }

    /// <summary>Returns the loop with the fewest members. A connection never moves to another loop.</summary>
    public ClientLoop LeastLoaded()
    {
        var leastLoaded = _loops[0];
        foreach (var loop in _loops)
        {
            if (loop.Load < leastLoaded.Load)
                leastLoaded = loop;
        }

        return leastLoaded;
    }

    /// <summary>Stops each loop once its last member has left.</summary>
    public void Stop()
    {
        foreach (var loop in _loops)
            loop.Dispose();
    }
}
