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
    private readonly Meter _meter;
    private readonly KeyValueStore _store;
    private Moment? _statistics;
    private long _readAt;

    public StoreMeter(KeyValueStore store)
    {
        _store = store;
        _meter = new Meter(KeyValueStore.MeterName, null, [new("server", store.Options.ServerId)]);
        foreach (var metric in Figure.All)
        {
            if (metric.IsCounter)
                _meter.CreateObservableCounter(metric.Name, () => metric.Read(GetStatistics()), metric.Unit, metric.Help);
            else
                _meter.CreateObservableGauge(metric.Name, () => metric.Read(GetStatistics()), metric.Unit, metric.Help);
        }

        foreach (var metric in LabelledMetric.All)
            _meter.CreateObservableGauge(metric.Name, () => Measure(metric), metric.Unit, metric.Help);
    }

    public void Dispose() => _meter.Dispose();

    private IEnumerable<Measurement<double>> Measure(LabelledMetric metric) => metric
        .Read(_store, GetStatistics())
        .Select(static sample => new Measurement<double>(sample.Value, sample.Labels));

    private Moment GetStatistics()
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            if (_statistics is null || now - _readAt > CacheMilliseconds)
                (_statistics, _readAt) = (_store.ReadStatistics(), now);
            return _statistics;
        }
    }
}
