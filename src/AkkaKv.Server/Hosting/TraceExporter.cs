using System.Runtime.CompilerServices;
using AkkaKv.Hosting;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace AkkaKv.Server.Hosting;

/// <summary>Exports traces of client commands to an OpenTelemetry collector, if one is configured.</summary>
internal static class TraceExporter
{
    private const int ExportTimeoutMilliseconds = 2000;

    /// <returns>A handle that flushes the remaining spans when it is disposed; null if no collector is configured.</returns>
    public static IDisposable? Start(KeyValueStoreOptions options) => options.Traces.Endpoint.Length > 0 ? CreateProvider(options) : null;

    // A separate method, so that a server without tracing never loads OpenTelemetry.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TracerProvider CreateProvider(KeyValueStoreOptions options) => Sdk.CreateTracerProviderBuilder()
        .AddSource(KeyValueStore.ClientActivitySourceName)
        .SetSampler(new TraceIdRatioBasedSampler(1.0 / options.Traces.OneIn))
        .ConfigureResource(server => server.AddService("akkakv", serviceInstanceId: $"{options.ServerId}"))
        .AddOtlpExporter(collector =>
        {
            collector.Endpoint = new Uri(options.Traces.Endpoint.TrimEnd('/') + "/v1/traces");
            collector.Protocol = OtlpExportProtocol.HttpProtobuf;
            collector.TimeoutMilliseconds = ExportTimeoutMilliseconds;
        })
        .Build();
}
