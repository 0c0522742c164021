using System.Threading.Channels;
using Akka;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Persistence.Tests;

/// <summary>An application with persistent actors.</summary>
internal sealed class TestApplication(IHost host)
{
    /// <summary>Only a test that shortens a timeout reaches it.</summary>
    private const string Settings = """
        akka.persistence.journal-plugin-fallback { circuit-breaker.call-timeout = 2m, recovery-event-timeout = 2m }
        akka.persistence.snapshot-store-plugin-fallback.circuit-breaker.call-timeout = 2m
        """;

    private bool _isStopped;

    public ActorSystem System { get; } = host.Services.GetRequiredService<ActorSystem>();

    public AkkaKvReadJournal Queries => System.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);

    public static async Task<TestApplication> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var hocon = $"{Settings}\n{TestLogger.HoconFor("application")}";
        builder.Services.AddAkka("shop", akka => configure(akka.AddHocon(hocon, HoconAddMode.Prepend))).AddHealthChecks();
        var host = builder.Build();
        await host.StartAsync();
        return new TestApplication(host);
    }

    /// <summary>Starts an incarnation of a persistent actor.</summary>
    public Recorder Spawn(string persistenceId = "a", string journal = "", Recovery? recovery = null) =>
        new(System, persistenceId, journal, recovery ?? Recovery.Default);

    public Task<object> AskSnapshotStoreAsync(object request) =>
        Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor("").Ask(request, Wait.Timeout);

    /// <summary>Saves a snapshot whose state is its sequence number, such as <c>s2</c>.</summary>
    public async Task SnapshotAsync(long sequenceNr, string persistenceId = "a") => Assert.IsType<SaveSnapshotSuccess>(
        await AskSnapshotStoreAsync(new SaveSnapshot(new(persistenceId, sequenceNr, DateTime.UtcNow), $"s{sequenceNr}")));

    public async Task DeleteSnapshotsAsync(long first, long last) =>
        Assert.IsType<DeleteSnapshotsSuccess>(await AskSnapshotStoreAsync(new DeleteSnapshots("a", new(last, DateTime.MaxValue, first))));

    public Task<HealthReport> CheckHealthAsync() => host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    public async Task<T[]> ToArrayAsync<T>(Source<T, NotUsed> query) =>
        [.. await query.RunWith(Sink.Seq<T>(), System.Materializer()).WaitAsync(Wait.Timeout)];

    public async Task<string> EventsAsync(Source<EventEnvelope, NotUsed> query) =>
        string.Join(' ', await ToArrayAsync(query.Select(envelope => $"{envelope.Offset}={envelope.Event}")));

    /// <summary>Starts a query, and returns a function that waits for its next element.</summary>
    public Func<Task<T>> Follow<T>(Source<T, NotUsed> query)
    {
        var elements = Channel.CreateUnbounded<T>();
        query.RunWith(ChannelSink.FromWriter(elements.Writer, isOwner: true), System.Materializer());
        return () => elements.Reader.ReadAsync().AsTask().WaitAsync(Wait.Timeout);
    }

    public async Task StopAsync()
    {
        if (_isStopped)
            return;
        _isStopped = true;
        await host.StopAsync();
        host.Dispose();
    }
}
