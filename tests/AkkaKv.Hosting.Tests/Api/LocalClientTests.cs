using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;

namespace AkkaKv.Hosting.Tests.Api;

public sealed class LocalClientTests
{
    /// <summary>A server that is still recovering has the limits of level 1, whatever the level of its cluster.</summary>
    [Theory]
    [InlineData(1, Limits.ValueBytesDefault + 1, true)]
    [InlineData(Limits.KeyBytesMax + 1, 1, false)]
    public async Task Request_is_transient_while_the_level_is_unknown_if_a_higher_level_accepts_it(
        int keyBytes, int valueBytes, bool isTransient)
    {
        var view = new ReplicaView(new ReplicaId(0));
        var client = new LocalClient(new StartupGate(view, TimeSpan.Zero), new KeyValueStoreOptions { Servers = [] }, view);
        var actors = new StoreActors(ActorRefs.Nobody, ActorRefs.Nobody, Links: null!, Task.CompletedTask);

        var failure = await Assert.ThrowsAsync<KeyValueStoreException>(
            () => client.SendAsync(actors, "set", [new byte[keyBytes], new byte[valueBytes]], CancellationToken.None));

        Assert.Equal(isTransient, failure.IsTransient);
    }
}
