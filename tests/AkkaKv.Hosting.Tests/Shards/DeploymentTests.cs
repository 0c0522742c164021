using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Tests.Shards;

public sealed class DeploymentTests
{
    private const int Keys = 2000;

    [Fact]
    public async Task Keys_follow_their_slots_when_shards_join_and_leave()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(3);
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => deployment[0].PutAsync($"key:{key}", ValueOf(key))));
        var options = new LockOptions { Duration = TimeSpan.FromHours(1), RenewalInterval = TimeSpan.FromSeconds(0.1) };
        var locks = await Task.WhenAll("abc".Select(name => deployment[0].LockAsync($"{name}", options)));

        await deployment.PlanAsync("REBALANCE");

        await AssertLocksWorkAtEveryShardAsync(deployment, locks);
        Assert.All([0, 1, 2], shard => Assert.InRange(deployment.StateOf(shard).Owned.Count, 5461, 5462));
        await AssertKeysAreAtTheirOwnersAsync(deployment);

        await deployment.PlanAsync("REMOVE", 1);
        await deployment.EachAsync(shard => deployment.StateOf(shard).Directory.Shards[1].IsRemoved);

        Assert.Equal(0, deployment[1].View.State.Count);
        await AssertKeysAreAtTheirOwnersAsync(deployment);
    }

    [Fact]
    public async Task Shards_with_certificates_move_slots_and_accept_only_commands_of_the_deployment()
    {
        using var certificates = new CertificateFolder();
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(2, (shard, options) =>
        {
            var (certificate, key) = certificates.Write($"shard-{shard}");
            var tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, CaFile = certificates.AuthorityFile };
            return options with { Tls = tls };
        });
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => deployment[0].PutAsync($"key:{key}", ValueOf(key))));

        await deployment.PlanAsync("REBALANCE");

        await AssertKeysAreAtTheirOwnersAsync(deployment);
        Assert.Equal("-ERR 'flushall' cannot be sent to another shard", await CallAsync("flushall"));
        Assert.Equal("-ERR 'eval' cannot be sent to another shard", await CallAsync("eval", "return 1", "0"));
        Assert.Equal("-ERR invalid directory in 'shard|learn'", await CallAsync("shard", "learn", "x"));
        Assert.Equal("e0e1f9fabfc9d4800c877a703b823ac0578ff8db", await CallAsync("script", "load", "return 1"));

        async Task<string> CallAsync(string name, params string[] arguments) =>
            $"{await deployment.CallAsync(1, 0, new OwnedRequest(name, [.. arguments.Select(Encoding.ASCII.GetBytes)]))}";
    }

    [Fact]
    public async Task Published_messages_reach_the_subscribers_of_every_shard_once_and_in_order()
    {
        const int Messages = 500;
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(3);
        using RawClient publisher = deployment.Connect(0), first = deployment.Connect(1), second = deployment.Connect(2);
        first.SendInline("SUBSCRIBE news");
        second.SendInline("PSUBSCRIBE n*");
        Assert.Equal(("[subscribe, news, 1]", "[psubscribe, n*, 1]"), ($"{first.Read()}", $"{second.Read()}"));

        publisher.SendInline([.. Enumerable.Range(0, Messages).Select(static number => $"PUBLISH news {number}")]);
        for (var number = 0; number < Messages; number++)
            Expect($"{number}");
        publisher.SendInline("SPUBLISH news within", "MULTI", "SET k v", "PUBLISH news queued", "EXEC");
        Expect("queued");
        publisher.SendInline("EVAL \"return redis.call('publish', 'news', 'scripted')\" 0");
        Expect("scripted");
        await deployment[2].ExecuteAsync("PUBLISH", ["news", "last"]);
        Expect("last");

        void Expect(string content) => Assert.Equal(
            ($"[message, news, {content}]", $"[pmessage, n*, news, {content}]"), ($"{first.Read()}", $"{second.Read()}"));
    }

    /// <summary>The values of each move fill several chunks.</summary>
    private static byte[] ValueOf(int key) => Encoding.ASCII.GetBytes($"{key}".PadRight(1024, '.'));

    private static async Task AssertLocksWorkAtEveryShardAsync(EmbeddedDeployment deployment, KeyValueLock[] locks)
    {
        var owners = locks.Select(held => deployment.StateOf(0).Directory.Slots[HashSlot.Of(Encoding.ASCII.GetBytes(held.Key))].Shard);
        Assert.Contains(owners, static owner => owner != 0);
        foreach (var held in locks)
        {
            Assert.Null(await deployment[1].TryLockAsync(held.Key));
            var waiter = deployment[2].LockAsync(held.Key);
            await held.ReleaseAsync();
            await using var next = await waiter.WaitAsync(Wait.Timeout);
            Assert.True(next.FencingToken > held.FencingToken);
        }

        foreach (var store in deployment.StateOf(0).Directory.Members.Select(shard => deployment[shard]))
        {
            await foreach (var key in store.ListKeysAsync("akkakv:fencing-token:"))
                await store.DeleteAsync(key);
        }
    }

    private static async Task AssertKeysAreAtTheirOwnersAsync(EmbeddedDeployment deployment)
    {
        var directory = deployment.StateOf(0).Directory;
        Assert.Equal(Keys, directory.Members.Sum(shard => deployment[shard].View.State.Count));
        for (var key = 0; key < Keys; key++)
        {
            var owner = directory.Slots[HashSlot.Of(Encoding.ASCII.GetBytes($"key:{key}"))].Shard;
            Assert.Equal(ValueOf(key), await deployment[owner].GetAsync($"key:{key}"));
        }
    }
}
