using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;

namespace AkkaKv.Hosting;

/// <summary>
/// Publishes the metrics as .NET instruments; OpenTelemetry exports them with <c>AddMeter("AkkaKv")</c>. They cost nothing without a
/// listener.
/// </summary>
internal sealed class StoreMeter : IDisposable
{
    /// <summary>How long statistics are cached, so that one read serves all instruments of a collection.</summary>
    private const int CacheMilliseconds = 200;

    private readonly Lock _lock = new();
    private readonly KeyValueStore _store;

    /// <summary>Guards the next three fields. A meter must not be created under the lock that its instruments take.</summary>
    private readonly Lock _lifetimeLock = new();

    [SuppressMessage("Usage", "CA2213", Justification = "Change disposes it.")]
    private Meter? _meter;

    /// <summary>Weak, because the statistics refer to the data, which must not outlive its replacement by a snapshot.</summary>
    private readonly WeakReference<Moment?> _statistics = new(null);

    private bool _isRunning;
    private bool _isDisposed;
    private long _readAt;

    public StoreMeter(KeyValueStore store)
    {
        _store = store;
        _meter = CreateMeter();
    }

    /// <summary>Publishes the metrics again if an earlier host has disposed the store.</summary>
    public void OnStarted() => Change(() => (_isRunning, _isDisposed) = (true, false));

    public void OnStopped() => Change(() => _isRunning = false);

    /// <summary>Ends the metrics once the server has stopped.</summary>
    public void Dispose() => Change(() => _isDisposed = true);

    private void Change(Action change)
    {
        lock (_lifetimeLock)
        {
            change();
            if (_isRunning || !_isDisposed)
            {
                _meter ??= CreateMeter();
                return;
            }

            _meter?.Dispose();
            _meter = null;
        }
    }

    private Meter CreateMeter()
    {
        var meter = new Meter(KeyValueStore.MeterName, null, [new("server", _store.Options.ServerId)]);
        foreach (var metric in Figure.For(_store.Options))
        {
            if (metric.IsCounter)
                meter.CreateObservableCounter(metric.Name, () => metric.Read(GetStatistics()), metric.Unit, metric.Help);
            else
                meter.CreateObservableGauge(metric.Name, () => metric.Read(GetStatistics()), metric.Unit, metric.Help);
        }

        foreach (var metric in LabelledMetric.All)
            meter.CreateObservableGauge(metric.Name, () => Measure(metric), metric.Unit, metric.Help);
        return meter;
    }

    private IEnumerable<Measurement<double>> Measure(LabelledMetric metric) => metric
        .Read(_store, GetStatistics())
        .Select(static sample => new Measurement<double>(sample.Value, sample.Labels));

    private Moment GetStatistics()
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            if (now - _readAt <= CacheMilliseconds && _statistics.TryGetTarget(out var cached))
                return cached;
            var statistics = _store.ReadStatistics();
            _statistics.SetTarget(statistics);
            _readAt = now;
            return statistics;
        }
    }
}
