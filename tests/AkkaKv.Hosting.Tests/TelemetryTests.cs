using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using AkkaKv.Gateway.Health;

namespace AkkaKv.Hosting.Tests;

/// <summary>Metrics and traces, as OpenTelemetry and Prometheus receive them.</summary>
public sealed partial class TelemetryTests(ApplicationFixture application) : IClassFixture<ApplicationFixture>
{
    [Fact]
    public async Task Meter_listener_receives_all_metrics()
    {
        await application.Store.PutAsync("measured", new byte[10]);
        var values = new Dictionary<string, double>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == KeyValueStore.MeterName)
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) =>
            values[instrument.Name] = Math.Max(value, values.GetValueOrDefault(instrument.Name)));
        listener.Start();

        listener.RecordObservableInstruments();

        var names = Figure.All.Select(metric => metric.Name).Concat(PeerMetric.All.Select(metric => metric.Name))
            .Concat(["akkakv.cluster.info", "akkakv.heap.share.limit", "akkakv.heap.share.used"]);

        // The listener also hears the servers of other tests, some of which use TLS or tiering.
        var heard = values.Keys.Where(static name =>
            name != "akkakv.certificate.remaining" && !name.StartsWith("akkakv.tiering.", StringComparison.Ordinal));
        Assert.Equal(names.Order(), heard.Order());
        Assert.Equal(1, values["akkakv.ready"]);
        Assert.True(values["akkakv.log.syncs"] > 0);
        Assert.True(values["akkakv.keys"] > 0);
    }

    [Fact]
    public async Task Calls_are_traced_as_children_of_the_current_activity()
    {
        var seen = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == KeyValueStore.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = seen.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var order = new Activity("order").Start();

        await application.Store.PutAsync("traced", new byte[10]);
        await Assert.ThrowsAsync<KeyValueStoreException>(() => application.Store.PutAsync(new string('k', 100_000), new byte[10]));

        var own = seen.Where(activity => activity.ParentId == order.Id).ToList();
        Assert.Equal(
            [("SET", ActivityStatusCode.Unset), ("SET", ActivityStatusCode.Error)], own.Select(call => (call.OperationName, call.Status)));
        var parts = seen.Where(activity => activity.ParentId == own[0].Id).ToDictionary(part => part.OperationName);
        Assert.Equal(["apply", "queue", "replicate", "sync"], parts.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(own[0].StartTimeUtc, parts["queue"].StartTimeUtc);
        Assert.InRange((parts["queue"].Duration + parts["replicate"].Duration + parts["apply"].Duration), TimeSpan.Zero, own[0].Duration);
    }

    [Fact]
    public void Prometheus_names_are_valid_and_unique()
    {
        Assert.All(Figure.All, metric => Assert.Matches(Name(), metric.PrometheusName));
        Assert.Equal(Figure.All.Length, Figure.All.Select(metric => metric.PrometheusName).Distinct().Count());
        Assert.All(
            Figure.All, metric => Assert.Equal(metric.IsCounter, metric.PrometheusName.EndsWith("_total", StringComparison.Ordinal)));
    }

    [GeneratedRegex("^akkakv(_[a-z]+)+$")]
    private static partial Regex Name();
}
