using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Refresh;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>Compares one server with tiering to other stores that keep their data on disk, in equal memory.</summary>
internal static class TieringCommand
{
    public const string Help = """
        tiering [--stores akkakv,kvrocks,garnet] [--data-mib 2560] [--memory-mib 512] [--warmup 3] [--seconds 5] [--port 21000] [--write]
          Loads one server of each store with 4 KiB values, and measures reads and writes of busy and of cold keys, memory, disk space and
          a restart. The stores' files are kept out of the page cache. Requires kvrocks and garnet-server on the PATH, unless --stores
          omits them. --write replaces the table in docs/performance.md.
        """;

    private const string ThisStore = "AkkaKv";

    private static readonly Peer[] Peers = [Peer.Kvrocks, Peer.Garnet];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var setup = TieringSetup.From(flags, dataMebibytes: 2560);
        var (warmUp, seconds, writes) = (flags.Seconds("--warmup", 3), flags.Count("--seconds", 5), flags.Has("--write"));
        var stores = flags.Select("--stores", [ThisStore, .. Peers.Select(static peer => peer.Name)], static name => name);
        flags.RejectUnknown();
        var programs = Peers.Where(peer => stores.Contains(peer.Name))
            .ToDictionary(static peer => peer.Name, static peer => peer.Require());

        var results = new List<Result>();
        foreach (var store in stores)
        {
            await Console.Error.WriteLineAsync(store);
            await using IRestartableTarget target = store == ThisStore ? await setup.StartAkkaKvAsync(servers: 1)
                : store == Peer.Kvrocks.Name ? await setup.StartKvrocksAsync(programs[store])
                : await setup.StartGarnetAsync(programs[store]);
            var trial = new TieringTrial(target, setup, warmUp, TimeSpan.FromSeconds(seconds));
            results.Add(new Result($"{store} {target.Version}", await trial.RunAsync()));
        }

        var rows = results[0].Figures.Keys.Select(label => results.Select(result => Table.Number(result.Figures[label])).Prepend(label));
        output.Show("tiering", $"{Table.Render([setup.Title, .. stores], rows)}\n"
            + $"{string.Join(", ", results.Select(static result => result.Version))}. "
            + $"{seconds} s per workload after {warmUp.TotalSeconds} s of warm-up.\n{Machine.Describe()}");
        if (writes)
            new Documents(Checkout.Root).Update(output);
        return 0;
    }

    private sealed record Result(string Version, OrderedDictionary<string, double?> Figures);
}
