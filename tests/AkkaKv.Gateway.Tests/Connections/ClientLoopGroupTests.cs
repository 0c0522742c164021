using AkkaKv.Gateway.Connections;

namespace AkkaKv.Gateway.Tests.Connections;

public sealed class ClientLoopGroupTests
{
    [Fact]
    public void New_connections_go_to_the_least_loaded_loop()
    {
        var loops = new ClientLoopGroup(3, isPortable: false, TimeProvider.System);
        var chosen = new List<ClientLoop>();
        for (var i = 0; i < 9; i++)
        {
            chosen.Add(loops.LeastLoaded());
            chosen[^1].AddMember();
        }

        Assert.All(chosen.GroupBy(loop => loop), group => Assert.Equal(3, group.Count()));
        chosen[4].RemoveMember();
        Assert.Same(chosen[4], loops.LeastLoaded());
        foreach (var loop in chosen)
            loop.RemoveMember();
        loops.Stop();
    }
}
