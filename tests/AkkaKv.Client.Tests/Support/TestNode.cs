using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>An application with one actor system.</summary>
internal sealed class TestNode(IHost host) : IAsyncDisposable
{
    public const string SystemName = EmbeddedServers.SystemName;

    public ExtendedActorSystem System { get; } = (ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>();

    public static async Task<TestNode> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka(SystemName, akka => configure(akka.AddHocon(TestLogger.HoconFor("node"), HoconAddMode.Prepend)));
        var host = builder.Build();
        await host.StartAsync();
        return new TestNode(host);
    }

    /// <summary>Crashes the node.</summary>
    public ValueTask DisposeAsync() => new(EmbeddedServers.CrashAsync(host, System));
}
