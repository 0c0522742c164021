using System.Text;
using Akka.Streams;
using AkkaKv.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests;

/// <summary>What only an embedded server offers. The contract of all stores is in AkkaKv.Client.Tests.</summary>
public sealed class KeyValueStoreTests(ApplicationFixture application) : IClassFixture<ApplicationFixture>
{
    [Fact]
    public async Task Administration_with_a_cancelled_token_is_not_executed()
    {
        var (cancelled, store) = (new CancellationToken(canceled: true), (KeyValueStore)application.Store);
        var members = store.Members;
        Task[] calls = [members.ListAsync(cancelled), members.RemoveAsync(1, null, cancelled), store.InitAsync(null, cancelled)];

        foreach (var call in calls)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public void Cluster_port_reaches_only_the_serializers_of_the_server_program()
    {
        application.ActorSystem.Materializer();

        var enabled = application.ActorSystem.Settings.Config.GetConfig("akka.actor.serializers").AsEnumerable()
            .Where(serializer => Type.GetType(serializer.Value.GetString()) != typeof(RefusingSerializer));

        Assert.Equal(EnabledSerializers.Names, enabled.Select(serializer => serializer.Key).Order());
    }

    [Fact]
    public void Numeric_arguments_keep_all_their_digits()
    {
        CommandArgument[] numbers =
        [
            ulong.MaxValue, nuint.MaxValue, long.MinValue, (nint)(-1), uint.MaxValue, 0, (short)-2, (ushort)3, (sbyte)-4, (byte)5,
            0.1234567890123456789012345678m, 0.1 + 0.2, 0.5f,
        ];

        Assert.Equal(
            "18446744073709551615 18446744073709551615 -9223372036854775808 -1 4294967295 0 -2 3 -4 5 0.1234567890123456789012345678 "
            + "0.30000000000000004 0.5",
            string.Join(' ', numbers.Select(static number => Encoding.ASCII.GetString(number.Bytes.Span))));
    }

    [Fact]
    public async Task Health_check_is_registered_and_healthy()
    {
        var health = await application.Health.CheckHealthAsync();

        Assert.Equal(HealthStatus.Healthy, health.Entries[HostingExtensions.HealthCheck].Status);
    }

    [Fact]
    public async Task Fatal_error_is_reported_and_stops_the_application()
    {
        using var folder = new TemporaryFolder();
        var options = EmbeddedServers.OptionsFor(folder.At("data"));
        folder.Write("data/identity", "of something else");
        var fatal = new TaskCompletionSource<Exception>();
        using var host = EmbeddedServers.Build(options, reason =>
        {
            fatal.TrySetResult(reason);
            throw new InvalidOperationException("A callback that fails must not keep the application running.");
        });
        var stopping = new TaskCompletionSource();
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);

        await host.StartAsync();

        Assert.Contains("identity", (await fatal.Task.WaitAsync(Wait.Timeout)).Message, StringComparison.Ordinal);
        await stopping.Task.WaitAsync(Wait.Timeout);
        await host.StopAsync();
    }
}
