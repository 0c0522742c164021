namespace AkkaKv.Gateway.Figures;

/// <summary>What all clients of the server are at some moment.</summary>
/// <param name="Listeners">Those that listen to channels or monitor.</param>
/// <param name="Watchers">Those that watch keys.</param>
/// <param name="WatchedKeys">The keys, once for each who watches them.</param>
/// <param name="InputBytes">The most that somebody has sent and the server has not used.</param>
/// <param name="OutputBytes">The most that waits for somebody.</param>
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
