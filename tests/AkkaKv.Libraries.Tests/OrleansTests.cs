using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests Orleans, which stores its membership table and grain state in the cluster.</summary>
public sealed class OrleansTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Two_silos_share_a_persistent_grain() => RunScenarioAsync(async () =>
    {
        var name = NewName("orleans");
        using var silo = await StartAsync(name);
        using var another = await StartAsync(name);
        var grains = another.Services.GetRequiredService<IGrainFactory>();
        var counter = grains.GetGrain<ICounter>(name);

        await CountThroughKillAsync(counter.CountAsync, async () =>
        {
            await counter.DeactivateAsync();
            return await counter.SumAsync();
        });

        Assert.Equal(2, (await grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Count);
    });

    private static async Task<IHost> StartAsync(string name)
    {
        var ports = FreePorts.Take(2);
        var redis = ConfigurationOptions.Parse(Configuration);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (name, name))
            .ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseRedisClustering(options => options.ConfigurationOptions = redis)
            .AddRedisGrainStorageAsDefault(options => options.ConfigurationOptions = redis));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}

public interface ICounter : IGrainWithStringKey
{
    Task<long> CountAsync();

    Task<long> SumAsync();

    /// <summary>Deactivates the grain, so that the next call loads its state from storage.</summary>
    Task DeactivateAsync();
}

public sealed class Counter([PersistentState("sum")] IPersistentState<Sum> sum) : Grain, ICounter
{
    public async Task<long> CountAsync()
    {
        sum.State.Value++;
        await sum.WriteStateAsync();
        return sum.State.Value;
    }

    public Task<long> SumAsync() => Task.FromResult(sum.State.Value);

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

[GenerateSerializer]
public sealed class Sum
{
    [Id(0)]
    public long Value { get; set; }
}
