using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Refresh;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Sizing;

/// <summary>Checks the rules of docs/sizing.md with its examples, and measures what tiering gains.</summary>
internal static class SizingCommand
{
    public const string Help = """
        sizing [--only sessions,leaderboards,documents,tiering] [--seconds 30] [--port 21000] [--write]
          Runs the examples of docs/sizing.md on three servers, through a backup and a follower's rebuild. Fails on any error, and if a
          server needs more memory or disk space than the rules give it. "tiering" fills one server with values of three sizes.
          It needs 50 GB of disk space. --write replaces the tables in docs/sizing.md.
        """;

    private const string TieringName = "tiering";
    private const int TieringMebibytes = 512;
    private const double Mebibyte = 1 << 20;

    private static readonly int[] ValueBytes = [300, 2_000, 50_000];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var names = flags.Select("--only", [.. SizingExample.All.Select(static each => each.Name), TieringName], static name => name);
        var (duration, port, writes) = (flags.Seconds("--seconds", 30), flags.Number("--port", 21_000), flags.Has("--write"));
        flags.RejectUnknown();
        var setup = $"AkkaKv {Machine.VersionOf(ServerBuild.Current)}.\n{Machine.Describe()}";

        var results = new List<(SizingExample Example, SizingResult Result)>();
        foreach (var example in SizingExample.All.Where(example => names.Contains(example.Name)))
        {
            await using var cluster = await StartAsync(port, example.MemoryMebibytes, example.IsTiered, servers: 3);
            results.Add((example, await new SizingTrial(cluster, example, duration).RunAsync()));
        }

        if (results.Count > 0)
            output.Show("sizing-examples", $"{Render(results)}\n{setup}");
        if (names.Contains(TieringName))
            output.Show("sizing-tiering", await MeasureTieringAsync(port));
        if (writes)
            new Documents(Checkout.Root).Update(output);
        return 0;
    }

    private static Task<LocalCluster> StartAsync(int port, int mebibytes, bool isTiered, int servers) =>
        LocalCluster.StartAsync(port, isTiered ? "tiering = on" : "", servers, containerBytes: (long)mebibytes << 20);

    private static string Render(List<(SizingExample Example, SizingResult Result)> results)
    {
        return Table.Render(["Measured", .. results.Select(static run => run.Example.Title)],
        [
            Row("Data (MiB)", static result => result.DataBytes / Mebibyte),
            Row("Peak memory (MiB)", static result => result.PeakResidentBytes / Mebibyte),
            Row("Peak disk space (GiB)", static result => result.PeakDiskBytes / Mebibyte / 1024),
            Row("Requests per second", static result => result.Steady.PerSecond),
            Row("Backup (s)", static result => result.Backup.TotalSeconds),
            Row("Rebuild of a server (s)", static result => result.Rebuild.TotalSeconds),
        ]);

        IEnumerable<string> Row(string label, Func<SizingResult, double> value) =>
            [label, .. results.Select(run => Table.Number(value(run.Result)))];
    }

    private static async Task<string> MeasureTieringAsync(int port)
    {
        var rows = new List<string[]>();
        foreach (var bytes in ValueBytes)
        {
            var (plain, tiered) = (await MeasureAsync(bytes, isTiered: false), await MeasureAsync(bytes, isTiered: true));
            var prefix = tiered.IsFull ? "" : "over ";
            rows.Add([
                bytes < 1000 ? $"{bytes} bytes" : $"{bytes / 1000} KB", Table.Number(plain.Keys), prefix + Table.Number(tiered.Keys),
                FormattableString.Invariant($"{prefix}{tiered.DataBytes / Mebibyte / TieringMebibytes:F1}")]);
        }

        return Table.Render(["Mean value", "Keys without tiering", "Keys with tiering", "Data / memory"], rows);

        async Task<Capacity> MeasureAsync(int bytes, bool isTiered)
        {
            await using var server = await StartAsync(port, TieringMebibytes, isTiered, servers: 1);
            return await Capacity.MeasureAsync(server, bytes, isTiered);
        }
    }
}
