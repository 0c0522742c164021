using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Statistics;

/// <summary>A periodic summary of all connected clients.</summary>
/// <param name="Subscribers">The number of clients that subscribe or run MONITOR.</param>
/// <param name="Watchers">The number of clients that watch keys.</param>
/// <param name="WatchedKeys">The number of watched keys, counted once per client.</param>
/// <param name="InputBytes">The largest unprocessed input of any client.</param>
/// <param name="OutputBytes">The largest pending output of any client.</param>
internal readonly record struct ClientSummary(int Subscribers, int Watchers, int WatchedKeys, long InputBytes, long OutputBytes)
{
    public ClientSummary With(ClientState client)
    {
        var watched = client.Transaction?.Watched.Count ?? 0;
        return new ClientSummary(
            Subscribers + (client.IsSubscriberOrMonitor ? 1 : 0),
            Watchers + (watched > 0 ? 1 : 0),
            WatchedKeys + watched,
            Math.Max(InputBytes, client.Connection.Status.InputBytes),
            Math.Max(OutputBytes, client.PendingOutputBytes));
    }
}
