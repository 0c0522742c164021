using System.Threading.Channels;
using Akka.Actor;
using AkkaKv.Server.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class ClusterMembershipTests
{
    [Fact]
    public async Task Failed_start_is_retried_and_a_terminated_system_is_replaced()
    {
        var started = Channel.CreateUnbounded<ActorSystem>();
        var systems = new List<ActorSystem>();
        var attempts = 0;
        using var stop = new CancellationTokenSource(Wait.Timeout);
        var membership = new ClusterMembership(CreateSystem, StartActors, NullLogger.Instance).RunAsync(stop.Token);

        await (await started.Reader.ReadAsync(stop.Token)).Terminate();
        await started.Reader.ReadAsync(stop.Token);
        await stop.CancelAsync();
        await membership;

        Assert.Equal(3, systems.Count);
        await Task.WhenAll(systems.Select(system => system.WhenTerminated)).WaitAsync(Wait.Timeout);

        ActorSystem CreateSystem() => ++attempts == 1 ? throw new AskTimeoutException("starved") : ActorSystem.Create("test");

        void StartActors(ActorSystem system)
        {
            systems.Add(system);
            if (attempts == 2)
                throw new TimeoutException();
            started.Writer.TryWrite(system);
        }
    }
}
