namespace AkkaKv.Gateway.Connections;

/// <summary>The event loops of one gateway.</summary>
/// <param name="count">The number of loops, each of which starts its own thread.</param>
internal sealed class ClientLoopGroup(int count, bool isPortable, TimeProvider time)
{
    public IReadOnlyList<ClientLoop> All { get; } =
        [.. Enumerable.Range(1, count).Select(number => new ClientLoop($"clients-{number}", isPortable, time))];

    /// <summary>Returns the loop with the fewest members. A connection never moves to another loop.</summary>
    public ClientLoop LeastLoaded() => All.MinBy(static loop => loop.Load)!;

    /// <summary>Stops each loop once its last member has left.</summary>
    public void Stop()
    {
        foreach (var loop in All)
            loop.Dispose();
    }
}
