using System.Net;
using AkkaKv.Core.Replication;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting.Tests.Members;

public sealed class StoreMembersTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-members-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Application_replaces_its_own_server_by_one_that_joins()
    {
        using var timeout = new CancellationTokenSource(ApplicationFixture.Timeout);
        var (first, second) = (OptionsFor("1"), OptionsFor("2"));
        var successor = second.Servers[0] with { Id = 2 };
        using var oldHost = ApplicationFixture.Build(first, null);
        await oldHost.StartAsync();
        var old = oldHost.Services.GetRequiredService<KeyValueStore>();
        await old.PutAsync("color", "blue"u8.ToArray());

        await old.Members.ReplaceAsync(1, successor, new MemberChangeOptions { Wait = false }, timeout.Token);
        Assert.Equal([RosterRole.Leaving, RosterRole.Learner], (await old.Members.ListAsync()).Select(member => member.Role));
        var replacement = old.Members.ReplaceAsync(1, successor, cancellation: timeout.Token);
        var join = new JoinOptions { Servers = [new DnsEndPoint("127.0.0.1", first.Servers[0].ClientPort)] };
        using var newHost = ApplicationFixture.Build(await second.JoinAsync(2, join, second.DataDirectory, timeout.Token), null);
        await newHost.StartAsync();
        await replacement;

        var store = newHost.Services.GetRequiredService<KeyValueStore>();
        await store.Members.RemoveAsync(1, cancellation: timeout.Token);
        Assert.Equal(successor, Assert.Single(await store.Members.ListAsync()).Endpoint);
        Assert.Equal("blue"u8.ToArray(), await store.GetAsync("color"));
        await Task.WhenAll(oldHost.StopAsync(), newHost.StopAsync());
        await Task.WhenAll(old.WhenClosed, store.WhenClosed);
    }

    private KeyValueStoreOptions OptionsFor(string name) => ApplicationFixture.OptionsFor(Path.Combine(_folder, name));
}
