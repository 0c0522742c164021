using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>Runs the <see cref="DefinitionCoordinator"/> on the thread pool, and makes its calls. Callable from any thread.</summary>
internal sealed class DefinitionForwarder : IDisposable
{
    private readonly Lock _lock = new();
    private readonly IReplicaView _view;
    private readonly IShardLinks? _links;
    private readonly DefinitionCoordinator _coordinator;
    private readonly Timer _timer;
    private bool _isStopped;

    public DefinitionForwarder(GatewaySettings settings, IReplicaView view)
    {
        _view = view;
        _links = settings.ShardLinks;
        _coordinator = new DefinitionCoordinator(settings.RequestTimeout);
        _timer = new Timer(_ => Step(null));
    }

    /// <inheritdoc cref="DefinitionCoordinator.Begin"/>
    public void Begin(OwnedRequest request, Action<RespValue?> onDone) => Post(() => _coordinator.Begin(request, onDone));

    /// <summary>Abandons all requests. The gateway has aborted their connections.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isStopped = true;
            _timer.Dispose();
        }
    }

    /// <summary>The callers are event loops and the replica's thread, which must not wait for the lock.</summary>
    private void Post(Action input) => ThreadPool.QueueUserWorkItem(Step, input, preferLocal: false);

    private void Step(Action? input)
    {
        var calls = new List<ShardEffect>();
        lock (_lock)
        {
            if (_isStopped)
                return;
            input?.Invoke();
            var now = new Instant(0) + TimeSpan.FromMilliseconds(EventLoop.Clock);
            var wake = _coordinator.Step(_view.State.Shard, now, calls);
            _timer.Change(wake == Instant.Never ? Timeout.InfiniteTimeSpan : Instant.Max(wake, now) - now, Timeout.InfiniteTimeSpan);
        }

        foreach (var call in calls.Cast<ShardCall>())
        {
            if (_links is null)
                Post(() => call.Complete(null));
            else
                _links.Call(call.Shard, call.Request, reply => Post(() => call.Complete(reply)));
        }
    }
}
