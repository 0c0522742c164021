using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// One incarnation of a server: an actor system that runs until shutdown, or until the cluster removes the server. After a removal the
/// process starts a new incarnation (rule R13).
/// </summary>
internal static class ServerIncarnation
{
    /// <summary>The name of the actor system, the same on every server.</summary>
    private const string SystemName = "AkkaKv";

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Joins the cluster, and leaves it gracefully on cancellation.</summary>
    /// <exception cref="IOException">A port is in use.</exception>
    public static async Task RunAsync(KeyValueStore store, ILoggerFactory loggers, CancellationToken stop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(loggers);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        builder.Services.AddSingleton<IHostLifetime, NoSignalLifetime>();
        builder.Services.AddAkka(SystemName, akka => akka
            .AddHocon("akka.stdout-logger-class = \"AkkaKv.Server.Hosting.SilentLogger, AkkaKv.Server\"", HoconAddMode.Prepend)
            .ConfigureLoggers(log =>
            {
                log.ClearLoggers();
                log.AddLogger<AkkaLogger>();
            })
            .WithKeyValueStore(store));

        using var host = builder.Build();
        await host.StartAsync(CancellationToken.None).ConfigureAwait(false);
        var terminated = host.Services.GetRequiredService<ActorSystem>().WhenTerminated;
        await terminated.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await host.StopAsync(CancellationToken.None).ConfigureAwait(false);
        await store.WhenClosed.ConfigureAwait(false);
    }
}
