namespace AkkaKv.Verification;

/// <summary>The loop that one client of a workload runs until it is stopped.</summary>
/// <param name="servers">The client's own connection to each server.</param>
/// <param name="number">The client's zero-based index.</param>
/// <param name="random">The client's own random number generator.</param>
internal delegate Task ClientRoutine(List<ICommandClient> servers, int number, Random random, CancellationToken stop);

/// <summary>A group of concurrent clients.</summary>
internal sealed class ClientGroup : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _clients;

    public ClientGroup(ClientFactory connect, int clients, int seed, ClientRoutine routine)
    {
        var random = new Random(seed);
        _clients = [.. Enumerable.Range(0, clients).Select(number =>
        {
            var clientRandom = new Random(random.Next());
            return Task.Run(async () =>
            {
                var connections = connect(Timeout);
                await routine(connections, number, clientRandom, _stop.Token);
                connections.ForEach(static connection => connection.Dispose());
            });
        })];
    }

    /// <summary>Stops the clients after their in-flight commands complete.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }
}
