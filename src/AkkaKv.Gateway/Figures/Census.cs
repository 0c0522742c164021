namespace AkkaKv.Gateway.Figures;

/// <summary>A periodic summary of all connected clients.</summary>
/// <param name="Listeners">The number of clients that subscribe or run MONITOR.</param>
/// <param name="Watchers">The number of clients that watch keys.</param>
/// <param name="WatchedKeys">The number of watched keys, counted once per client.</param>
/// <param name="InputBytes">The largest unprocessed input of any client.</param>
/// <param name="OutputBytes">The largest pending output of any client.</param>
internal readonly record struct Census(int Listeners, int Watchers, int WatchedKeys, long InputBytes, long OutputBytes)
{
    public Census With(ClientSession session)
    {
        var watched = session.Client.Transaction?.Watched.Count ?? 0;
        return new Census(
            Listeners + (session.IsListener ? 1 : 0),
            Watchers + (watched > 0 ? 1 : 0),
            WatchedKeys + watched,
            Math.Max(InputBytes, session.UnusedBytes),
            Math.Max(OutputBytes, session.WaitingBytes));
    }
}
