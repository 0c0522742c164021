using Akka.Hosting;
using AkkaKv.Hosting;

// Some tests fill the shared store, or change its settings.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace AkkaKv.Persistence.Tests;

/// <summary>The server of all tests. Each test has a journal of its own in it.</summary>
public sealed class SharedStore : IAsyncLifetime
{
    public KeyValueTestServer Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await KeyValueTestServer.StartAsync(static options => options with
    {
        MaxValueSize = 2 * 1024 * 1024,
        StartupTimeout = Wait.Timeout,
        RequestTimeout = Wait.Timeout,
        AkkaConfig = TestLogger.HoconFor("store"),
    });

    public Task DisposeAsync() => Server.DisposeAsync().AsTask();
}

/// <summary>A test with applications that share one new journal.</summary>
[Collection(nameof(WithSharedStore))]
public abstract class PersistenceTest(SharedStore shared) : IAsyncLifetime
{
    private readonly List<TestApplication> _applications = [];

    protected string Name { get; } = Guid.NewGuid().ToString("N");

    protected IKeyValueStore Store => shared.Server.Store;

    protected string Address => shared.Server.ConnectionString;

    private protected FaultyNetwork Network { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_applications.Select(application => application.StopAsync()));

    protected string Key(string suffix) => $"akkakv:journal:{{{Name}}}:{suffix}";

    /// <summary>Starts an application that reaches the store through <see cref="Network"/>.</summary>
    /// <param name="hocon">Settings that take precedence.</param>
    /// <param name="isInProcess">True to call the server as an embedded one is called, and not through the client.</param>
    /// <param name="login">The end of the connection string.</param>
    private protected Task<TestApplication> StartAsync(
        string hocon = "", bool isInProcess = false, string login = "", Action<AkkaConfigurationBuilder>? configure = null)
    {
        var options = new AkkaKvPersistenceOptions
        {
            ConnectionString = Address + login,
            Name = Name,
            MaxWriteSize = 1024 * 1024,
            Intercept = remote => Network.Before(isInProcess ? Store : remote),
        };
        return StartWithoutPluginsAsync(akka =>
        {
            akka.WithAkkaKvPersistence(
                options,
                journal => journal.AddEventAdapter<TestAdapter>("test", [typeof(string)]).WithHealthCheck(),
                snapshots => snapshots.WithHealthCheck());
            akka.AddHocon(hocon, HoconAddMode.Prepend);
            configure?.Invoke(akka);
        });
    }

    private protected async Task<TestApplication> StartWithoutPluginsAsync(Action<AkkaConfigurationBuilder> configure)
    {
        _applications.Add(await TestApplication.StartAsync(configure));
        return _applications[^1];
    }

    /// <summary>Runs a step while a parameter of the store has another value.</summary>
    protected async Task WithParameterAsync(string parameter, string value, string original, Func<Task> step)
    {
        await Store.ExecuteAsync("CONFIG", ["SET", parameter, value]);
        try
        {
            await step();
        }
        finally
        {
            await Store.ExecuteAsync("CONFIG", ["SET", parameter, original]);
        }
    }
}

[CollectionDefinition(nameof(WithSharedStore))]
public sealed class WithSharedStore : ICollectionFixture<SharedStore>;
