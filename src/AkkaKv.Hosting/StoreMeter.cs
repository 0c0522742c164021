using System.Diagnostics.Metrics;

namespace AkkaKv.Hosting;

/// <summary>
/// The figures as instruments of .NET, for whoever listens to them: <c>AddMeter("AkkaKv")</c> makes OpenTelemetry export them. They cost
/// nothing while nobody does.
/// </summary>
internal sealed class StoreMeter : IDisposable
{
    /// <summary>One look serves all instruments that are read together.</summary>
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
