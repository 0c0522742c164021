using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>An application with one actor system.</summary>
internal sealed class TestNode(IHost host) : IAsyncDisposable
{
    public const string SystemName = "shop";

    public ExtendedActorSystem System { get; } = (ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>();

    public static async Task<TestNode> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka(SystemName, akka => configure(akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend)));
        var host = builder.Build();
        await host.StartAsync();
        return new TestNode(host);
    }

    /// <summary>Returns the options of the servers of a store.</summary>
    public static KeyValueStoreOptions[] StorageOptions(string folder, int count = 3)
    {
        var options = new KeyValueStoreOptions
        {
            Servers =
            [
                .. FreePorts.Take(3 * count).Chunk(3).Select((port, i) =>
                    new ServerEndpoint(i + 1, "127.0.0.1", port[0], port[1]) { StreamPort = port[2] }),
            ],
            BootstrapDelay = TimeSpan.Zero,
            MaxValueSize = 64 * 1024,
            LogSegmentSize = 8 * 1024 * 1024,
            StartupTimeout = Wait.Timeout,
            InsecureCluster = true,
        };
        return [.. options.Servers.Select(one => options with { ServerId = one.Id, DataDirectory = Path.Combine(folder, $"{one.Id}") })];
    }

    /// <summary>Stops the node as a crash does: it does not leave its cluster, and hands nothing over.</summary>
    public async ValueTask DisposeAsync()
    {
        System.Abort();
        await System.WhenTerminated.WaitAsync(Wait.Timeout);
        host.Dispose();
        Environment.ExitCode = 0; // Akka.Hosting reports the termination as a failure of the process.
    }
}
