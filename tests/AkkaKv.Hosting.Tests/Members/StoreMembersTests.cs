using System.Net;
using AkkaKv.Core.Replication;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting.Tests.Members;

public sealed class StoreMembersTests
{
    [Fact]
    public async Task Application_replaces_its_own_server_by_one_that_joins()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await using var servers = new EmbeddedServers();
        var first = EmbeddedServers.OptionsFor(servers.DirectoryOf(1)) with { Lease = EmbeddedServers.ClusterLease };
        var second = EmbeddedServers.OptionsFor(servers.DirectoryOf(2)) with { Lease = first.Lease };
        var successor = second.Servers[0] with { Id = 2 };
        await servers.StartAsync(first);
        var old = servers[1];
        await old.PutAsync("color", "blue"u8.ToArray());

        await old.Members.ReplaceAsync(1, successor, new MemberChangeOptions { Wait = false }, timeout.Token);
        Assert.Equal([RosterRole.Leaving, RosterRole.Learner], (await old.Members.ListAsync()).Select(member => member.Role));
        var replacement = old.Members.ReplaceAsync(1, successor, cancellation: timeout.Token);
        var join = new JoinOptions { Servers = [new DnsEndPoint("127.0.0.1", first.Servers[0].ClientPort)] };
        await servers.StartAsync(await second.JoinAsync(2, join, second.DataDirectory, timeout.Token));
        await replacement;

        var store = servers[2];
        await store.Members.RemoveAsync(1, cancellation: timeout.Token);
        Assert.Equal(successor, Assert.Single(await store.Members.ListAsync()).Endpoint);
        Assert.Equal("blue"u8.ToArray(), await store.GetAsync("color"));
    }
}
