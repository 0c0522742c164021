using System.Collections.Concurrent;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The connected clients, and their pause. Only the gateway actor adds and removes clients; any thread may do the rest.</summary>
internal sealed class ClientRegistry(TimeProvider time)
{
    private readonly ConcurrentDictionary<long, ClientState> _clients = new();
    private volatile ClientPause? _pause;
    private long _lastId;

    /// <summary>The clients, in no particular order. The registry may change during enumeration.</summary>
    public IEnumerable<ClientState> All => _clients.Select(static pair => pair.Value);

    public int Count => _clients.Count;

    /// <summary>The number of clients that do not belong to the embedding application. Only the gateway actor reads it.</summary>
    public int RemoteCount { get; private set; }

    /// <summary>The most recent CLIENT PAUSE, which may have expired; null if there is none.</summary>
    public ClientPause? CurrentPause => _pause;

    public long NextId() => Interlocked.Increment(ref _lastId);

    public void Add(ClientState client)
    {
        _clients[client.Id] = client;
        RemoteCount += client.IsInProcess ? 0 : 1;
    }

    public void Remove(ClientState client)
    {
        if (_clients.TryRemove(client.Id, out _) && !client.IsInProcess)
            RemoteCount--;
    }

    /// <summary>Returns the client with this ID; null if it is unknown or can no longer receive messages.</summary>
    public ClientState? Find(long id) =>
        _clients.TryGetValue(id, out var client) && !client.Connection.IsDisconnected && !client.IsClosing ? client : null;

    /// <summary>Pauses the clients. A new pause never shortens or weakens an active one; only CLIENT UNPAUSE ends it early.</summary>
    /// <param name="includesReads">True to pause reads as well as writes.</param>
    public void Pause(long milliseconds, bool includesReads)
    {
        var now = time.GetMilliseconds();
        var before = _pause is { } pause && pause.Until > now ? pause : new ClientPause(0, false);
        var until = milliseconds > long.MaxValue - now ? long.MaxValue : now + milliseconds;
        _pause = new ClientPause(Math.Max(before.Until, until), before.IncludesReads || includesReads);
    }

    public void Unpause()
    {
        if (_pause is null)
            return;
        _pause = null;
        foreach (var client in All)
            client.Wake();
    }
}
