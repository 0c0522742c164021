using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Persistence;

/// <summary>Measures the events per second of persistent actors, on AkkaKv and on Akka.Persistence.Sql.</summary>
internal static class PersistenceCommand
{
    public const string Help = """
        persistence [--postgres CONNECTION-STRING] [--warmup 10] [--seconds 10] [--port 21000]
          Prints how many events of 100 bytes persistent actors write and recover per second, on one and on three AkkaKv servers.
          --postgres adds Akka.Persistence.Sql with its default settings. It creates tables in that database, and leaves its events there.
        """;

    private const string CommonSettings = """
        akka.loglevel = WARNING
        akka.persistence.snapshot-store.plugin = akka.persistence.no-snapshot-store
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Each actor has one write in flight. The events of the last workload are also recovered.</summary>
    private static readonly Workload[] Workloads = [new(1, 1), new(16, 1), new(256, 1), new(16, 100)];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (warmUp, duration) = (flags.Seconds("--warmup", 10), TimeSpan.FromSeconds(flags.Count("--seconds", 10)));
        var (postgres, port) = (flags.Text("--postgres"), flags.Number("--port", 21_000));
        flags.RejectUnknown();

        List<string> rows =
        [
            $"| Events per second | {string.Join(" | ", Workloads.AsEnumerable())} | Recovery of {Workloads[^1].Actors} actors |",
            $"|---|{string.Concat(Workloads.Select(static _ => "--:|"))}--:|",
        ];
        foreach (var (name, servers) in new[] { ("AkkaKv, 1 server", 1), (LocalCluster.ThisBuildName, 3) })
        {
            await using var cluster = await LocalCluster.StartAsync(port, count: servers).ConfigureAwait(false);
            rows.Add(await MeasureAsync(name, AkkaKvJournal(cluster), warmUp, duration).ConfigureAwait(false));
        }

        if (postgres is not null)
            rows.Add(await MeasureAsync("Akka.Persistence.Sql, PostgreSQL", SqlJournal(postgres), warmUp, duration).ConfigureAwait(false));
        output.Show("persistence", string.Join('\n', rows) + "\n");
        return 0;
    }

    private static Config AkkaKvJournal(LocalCluster cluster) => $$"""
        akka.persistence.journal {
          plugin = akka.persistence.journal.akkakv
          akkakv.class = "AkkaKv.Persistence.AkkaKvJournal, AkkaKv.Persistence"
          akkakv.connection-string = "{{string.Join(',', cluster.Servers)}}"
        }
        """;

    private static Config SqlJournal(string connectionString) => ConfigurationFactory.ParseString($$"""
        akka.persistence.journal {
          plugin = akka.persistence.journal.sql
          sql { connection-string = "{{connectionString}}", provider-name = "PostgreSQL.15", auto-initialize = on }
        }
        """).WithFallback(SqlPersistence.DefaultConfiguration);

    private static async Task<string> MeasureAsync(string name, Config journal, TimeSpan warmUp, TimeSpan duration)
    {
        using var system = ActorSystem.Create("benchmark", journal.WithFallback(CommonSettings));
        await RunWorkloadsAsync(system, warmUp / Workloads.Length).ConfigureAwait(false);
        var rates = await RunWorkloadsAsync(system, duration).ConfigureAwait(false);
        await system.Terminate().ConfigureAwait(false);
        return $"| {name} | {string.Join(" | ", rates.Select(static rate => rate.ToString("N0", CultureInfo.InvariantCulture)))} |";
    }

    /// <summary>Returns the events per second of each workload, and of the recovery.</summary>
    private static async Task<List<double>> RunWorkloadsAsync(ActorSystem system, TimeSpan duration)
    {
        var (rates, ids) = (new List<double>(), Array.Empty<string>());
        foreach (var workload in Workloads)
        {
            ids = NewIds(workload);
            rates.Add(await WriteAsync(system, ids, workload.EventsPerWrite, duration).ConfigureAwait(false));
        }

        var start = Stopwatch.GetTimestamp();
        var recovered = await AskAllAsync(Spawn(system, ids), new Writer.Run(0, TimeSpan.Zero)).ConfigureAwait(false);
        return [.. rates, recovered / Stopwatch.GetElapsedTime(start).TotalSeconds];
    }

    /// <summary>Returns the events per second of new actors.</summary>
    private static async Task<double> WriteAsync(ActorSystem system, string[] ids, int eventsPerWrite, TimeSpan duration)
    {
        var writers = Spawn(system, ids);

        // The recoveries are not part of the measurement.
        await AskAllAsync(writers, new Writer.Run(0, TimeSpan.Zero)).ConfigureAwait(false);
        var start = Stopwatch.GetTimestamp();
        var written = await AskAllAsync(writers, new Writer.Run(eventsPerWrite, duration)).ConfigureAwait(false);
        return written / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private static string[] NewIds(Workload workload) =>
        [.. Enumerable.Range(0, workload.Actors).Select(static _ => $"{Guid.NewGuid():N}")];

    private static IActorRef[] Spawn(ActorSystem system, string[] ids) =>
        Array.ConvertAll(ids, id => system.ActorOf(Props.Create(() => new Writer(id))));

    private static async Task<long> AskAllAsync(IActorRef[] writers, Writer.Run run) =>
        (await Task.WhenAll(writers.Select(writer => writer.Ask<long>(run, run.Duration + Timeout))).ConfigureAwait(false)).Sum();

    private sealed record Workload(int Actors, int EventsPerWrite)
    {
        public override string ToString() =>
            $"{Actors} {(Actors == 1 ? "actor" : "actors")}{(EventsPerWrite > 1 ? $", PersistAll of {EventsPerWrite}" : "")}";
    }
}
