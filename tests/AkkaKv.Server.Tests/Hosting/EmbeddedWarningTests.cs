using Akka.Hosting;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.Server.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class EmbeddedWarningTests
{
    [SkippableFact]
    public async Task Application_is_told_that_the_open_file_limit_lowers_max_clients()
    {
        const int Clients = 1_000_000;
        Skip.If(OpenFileLimit.ClientsMax >= Clients, "The open file limit has room for the largest max-clients.");
        using var folder = new TemporaryFolder();
        using var events = new RecentEvents();
        var ports = ServerPorts.Free();
        using var store = new KeyValueStore(new KeyValueStoreOptions
        {
            Servers = [new(1, "127.0.0.1", ports.Cluster, ports.Client)],
            ServerId = 1,
            DataDirectory = folder.Root,
            MaxClients = Clients,
        });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(events).SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddAkka(
            "shop", akka => akka.ConfigureLoggers(static log => log.ClearLoggers().AddLoggerFactory()).WithKeyValueStore(store));
        using var host = builder.Build();

        await host.StartAsync();
        await host.StopAsync();
        await store.WhenClosed.WaitAsync(Wait.Timeout);

        var warning = $"lowers max-clients from {Clients} to {OpenFileLimit.ClientsMax}";
        Assert.Contains(events.All, line => line.Text.Contains(warning, StringComparison.Ordinal));
    }
}
