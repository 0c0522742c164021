using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Sizing;

/// <summary>How many sessions a server has taken.</summary>
/// <param name="DataBytes">The size of all data, including cold values.</param>
/// <param name="IsFull">False if the measurement has ended before the server refused a write.</param>
internal sealed record Capacity(long Keys, long DataBytes, bool IsFull)
{
    /// <summary>The data at which a measurement ends, so that it fits an ordinary disk.</summary>
    private const long DataBytesMax = 8L << 30;

    private const int StepBytes = 16 << 20;

    /// <summary>Writes new keys until the server replies <c>OOM</c>.</summary>
    /// <exception cref="InvalidOperationException">A write failed for another reason.</exception>
    public static async Task<Capacity> MeasureAsync(LocalCluster server, int valueBytes, bool isTiered)
    {
        var step = StepBytes / valueBytes;
        var data = new Dataset(step, valueBytes, variesLength: true);
        var options = new LoadOptions { Servers = server.Servers, IsFill = true, Connections = 4, Depth = 16 };
        using var client = new RawClient(server.Servers[0]);
        while (true)
        {
            var result = await LoadRun.RunAsync(options, data, () => SizingExample.Sessions(data));
            if (result.Problems.Keys.Any(static problem => !problem.Contains("OOM", StringComparison.Ordinal)))
                throw new InvalidOperationException($"Values of {valueBytes} bytes: {result.ToText()}");

            var bytes = client.Info("memory", isTiered ? "tiering_data_bytes" : "used_memory");
            if (result.Problems.Count > 0 || bytes >= DataBytesMax)
                return new(client.Require("DBSIZE").Integer, bytes, IsFull: result.Problems.Count > 0);
            data.Grow(data.Keys + step);
        }
    }
}
