using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Actors;

namespace AkkaKv.Hosting;

/// <summary>The actors that serve the application's calls.</summary>
internal sealed record StoreActors(IActorRef Replica, IActorRef Gateway);

/// <summary>Delays the application's calls until the server has been ready once in its current actor system.</summary>
internal sealed class StartupGate(ReplicaView view, TimeSpan timeout)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private volatile StoreActors? _actors;
    private volatile bool _isOpen;

    /// <summary>The running actors, whether or not the server is ready; otherwise null.</summary>
    public StoreActors? Actors => _actors;

    /// <summary>Called when an actor system has started the server.</summary>
    public void OnStarted(StoreActors actors) => (_isOpen, _actors) = (false, actors);

    /// <summary>Called when the actor system has terminated. Calls then fail without waiting.</summary>
    public void OnStopped() => (_actors, _isOpen) = (null, true);

    /// <summary>Waits for the server. After the timeout the call proceeds, so that its error names the cause of the delay.</summary>
    /// <exception cref="KeyValueStoreException">No actor system runs the server.</exception>
    public async ValueTask<StoreActors> EnterAsync(CancellationToken cancellation)
    {
        var started = _isOpen ? 0 : Stopwatch.GetTimestamp();
        while (!_isOpen && Stopwatch.GetElapsedTime(started) < timeout)
        {
            if (_actors is not null && view.Status.Ready)
                _isOpen = true;
            else
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        return _actors ?? throw KeyValueStoreException.FromError("LOADING the actor system is not running; the command was not executed");
    }
}
