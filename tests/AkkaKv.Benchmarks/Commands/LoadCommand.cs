using System.Net;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Runs the load generator against servers that are already running.</summary>
internal static class LoadCommand
{
    public const string Help = """
        load [--servers HOST:PORT,...] [--connections 64] [--depth 1] [--puts PERCENT] [--keys 100000] [--value BYTES] [--zipfian]
             [--no-fill] [--scripts] [--warmup SECONDS] [--seconds 10] [--rate PER-SECOND] [--threads 1]
          Sends reads and writes to running servers, validates every reply, and prints throughput and latency.
          --scripts replaces each write with a compare-and-delete Lua script.
        """;

    public static async Task<int> RunAsync(Flags flags)
    {
        var options = new LoadOptions
        {
            Servers = [.. (flags.Text("--servers") ?? "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003").Split(',').Select(IPEndPoint.Parse)],
            Connections = flags.Number("--connections", 64),
            Depth = flags.Number("--depth", 1),
            PutPercent = flags.Number("--puts", 100),
            Distribution = flags.Has("--zipfian") ? Distribution.Zipfian : Distribution.Uniform,
            WarmUp = flags.Seconds("--warmup", 2),
            Duration = flags.Seconds("--seconds", 10),
            Rate = flags.Number("--rate", 0),
            Threads = flags.Number("--threads", 1),
            Progress = Console.Error,
        };
        var data = new Dataset(flags.Number("--keys", 100_000), flags.Number("--value", 100));
        var preload = !flags.Has("--no-fill");
        var useScripts = flags.Has("--scripts");
        flags.RejectUnknown();

        if (preload)
            await FillAsync(options, data, () => new RespWire(data)).ConfigureAwait(false);
        var result = await LoadRun.RunAsync(options, data, () => new RespWire(data, usesScript: useScripts)).ConfigureAwait(false);
        Console.Write(result.ToText());
        Console.WriteLine(result.ToJson("load"));
        return result.Problems.Count == 0 ? 0 : 1;
    }

    /// <summary>Writes each key of the data set that has not been written yet.</summary>
    /// <exception cref="InvalidOperationException">A write failed.</exception>
    public static async Task<LoadResult> FillAsync(
        LoadOptions options, Dataset data, Func<WireProtocol> createWire, bool canPipeline = true)
    {
        // Larger values need fewer requests to fill the socket buffers.
        var depth = canPipeline ? Math.Clamp(250_000 / data.ValueBytes, 1, 16) : 1;
        var result = await LoadRun.RunAsync(
            options with { IsFill = true, Connections = canPipeline ? 48 : 256, Depth = depth, Rate = 0 }, data, createWire)
            .ConfigureAwait(false);
        return result.Problems.Count == 0
            ? result
            : throw new InvalidOperationException($"Preloading the keys failed:\n{result.ToText()}");
    }
}
