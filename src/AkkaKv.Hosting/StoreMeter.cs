using System.Diagnostics.Metrics;

namespace AkkaKv.Hosting;

/// <summary>
/// Publishes the metrics as .NET instruments; OpenTelemetry exports them with <c>AddMeter("AkkaKv")</c>. They cost nothing without a
/// listener.
/// </summary>
internal sealed class StoreMeter : IDisposable
{
    /// <summary>How long statistics are cached, so that one read serves all instruments of a collection.</summary>
    private const int MillisecondsOfLook = 200;

    private readonly Lock _lock = new();
    private readonly Meter _meter;
    private readonly KeyValueStore _store;
    private Moment? _moment;
    private long _looked;

    public StoreMeter(KeyValueStore store)
    {
        _store = store;
        _meter = new Meter(KeyValueStore.MeterName, null, [new("server", store.Options.ServerId)]);
        foreach (var figure in Figure.All)
        {
            if (figure.IsCounter)
                _meter.CreateObservableCounter(figure.Name, () => figure.Read(Look()), figure.Unit, figure.Help);
            else
                _meter.CreateObservableGauge(figure.Name, () => figure.Read(Look()), figure.Unit, figure.Help);
        }
    }

    public void Dispose() => _meter.Dispose();

    private Moment Look()
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            if (_moment is null || now - _looked > MillisecondsOfLook)
                (_moment, _looked) = (_store.ReadStatistics(), now);
            return _moment;
        }
    }
}
