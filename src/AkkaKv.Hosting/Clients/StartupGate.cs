using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using AkkaKv.Actors;

namespace AkkaKv.Hosting;

/// <summary>The actors and links that serve the application's calls.</summary>
/// <param name="Terminated">Completes when their actor system has terminated, after which they never reply.</param>
internal sealed record StoreActors(IActorRef Replica, IActorRef Gateway, ShardLinks Links, Task Terminated);

/// <summary>
/// Delays the application's calls until the server has been ready once in its current actor system, and tells them when it stops.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and calls may use its token at any time.")]
internal sealed class StartupGate(ReplicaView view, TimeSpan timeout)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private volatile CancellationTokenSource _stopping = new();
    private volatile Action? _start;
    private volatile StoreActors? _actors;
    private volatile bool _isOpen;

    /// <summary>The running actors, whether or not the server is ready; otherwise null.</summary>
    public StoreActors? Actors => _actors;

    /// <summary>Cancelled when the application or the server stops. It ends the waits that have no other bound.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Called when the store is given to an actor system. If an earlier one has stopped, calls wait for the start again.</summary>
    public void OnConfigured()
    {
        if (_stopping.IsCancellationRequested)
            (_stopping, _isOpen) = (new(), false);
    }

    /// <summary>Called when the actor system exists.</summary>
    /// <param name="start">Starts the server unless it is running. The first call uses it, because the start may wait for the call.</param>
    /// <param name="applicationStopping">Cancelled when the application's host begins to stop.</param>
    public void OnSystemCreated(Action start, CancellationToken applicationStopping)
    {
        OnConfigured();
        _start = start;
        var stopping = _stopping;
        applicationStopping.Register(() => _ = stopping.CancelAsync());
    }

    /// <summary>Called when an actor system has started the server.</summary>
    public void OnStarted(StoreActors actors) => (_isOpen, _actors) = (false, actors);

    /// <summary>Called when the actor system has terminated. Calls then fail without waiting.</summary>
    public void OnStopped()
    {
        (_start, _actors, _isOpen) = (null, null, true);
        _ = _stopping.CancelAsync();
    }

    /// <summary>Waits for the server. After the timeout the call proceeds, so that its error names the cause of the delay.</summary>
    /// <exception cref="KeyValueStoreException">No actor system runs the server.</exception>
    public async ValueTask<StoreActors> EnterAsync(CancellationToken cancellation)
    {
        var started = _isOpen ? 0 : Stopwatch.GetTimestamp();
        while (!_isOpen && !_stopping.IsCancellationRequested && Stopwatch.GetElapsedTime(started) < timeout)
        {
            if (_actors is null)
                _start?.Invoke();
            if (_actors is not null && view.Status.Ready)
                _isOpen = true;
            else
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        return _actors ?? throw KeyValueStoreException.FromError("LOADING the actor system is not running; the command was not executed");
    }
}
