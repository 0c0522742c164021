using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>TLS, passwords and ACL users.</summary>
[Collection(nameof(WithSeparateStore))]
public sealed class LoginTests(SeparateStore separate)
{
    [Theory]
    [InlineData("password=wrong", true)]
    [InlineData("user=nobody,password=secret", true)]
    [InlineData("name=anonymous", true)]
    [InlineData("password=secret", false)]
    public async Task Refused_login_is_not_retried(string login, bool trustsServers)
    {
        await using var client = separate.NewClient(login, trustsServers);

        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.PutStringAsync("refused", "yes"));

        Assert.StartsWith("NOAUTH", refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsTransient || refused.IsUncertain);
    }

    [Fact]
    public async Task Only_the_current_authorities_of_the_CA_file_are_trusted_and_only_for_their_hosts()
    {
        using var other = new CertificateFolder();
        var login = $"password=secret, CAfile = {other.AuthorityFile}";
        await using KeyValueClient client = separate.NewClient(login, false), misled = separate.NewClient($"{login},sslHost=x", false);
        Assert.True(await IsRefusedAsync(client));

        await File.AppendAllTextAsync(other.AuthorityFile, $"\r\n\uFEFF{await File.ReadAllTextAsync(separate.AuthorityFile)}");

        await Wait.UntilAsync(async () => !await IsRefusedAsync(client));
        Assert.Null(await client.GetAsync("absent"));
        Assert.Contains("not for this host", (await Assert.ThrowsAsync<KeyValueStoreException>(() => misled.GetAsync("absent"))).Message);
        Assert.Throws<ArgumentException>(() => separate.NewClient($"{login},ssl=false"));

        static async Task<bool> IsRefusedAsync(KeyValueClient one) =>
            (await Record.ExceptionAsync(() => one.GetAsync("absent")))?.Message.StartsWith("NOAUTH", StringComparison.Ordinal) == true;
    }

    [Fact]
    public async Task Login_at_a_server_that_is_loading_its_users_is_retried()
    {
        using var server = new MockServer { IsLoadingUsers = true };
        await using var client = new KeyValueClient(new KeyValueClientOptions
        {
            ConnectionString = $"{server.Address},user=app,password=x",
            OperationTimeout = TimeSpan.FromSeconds(0.2),
        });

        // The cause is known once a handshake has failed, which may take longer than one call.
        await Wait.UntilAsync(async () =>
        {
            var failure = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.GetAsync("key"));
            Assert.True(failure.IsTransient, failure.Message);
            return failure.Message.Contains("cannot connect", StringComparison.Ordinal);
        });
    }

    /// <summary>The first rules are the documented ones. With the second, a watch gets no invalidations.</summary>
    [Theory]
    [InlineData("&__redis__:invalidate +@connection +@read +@write +@scripting +subscribe +time +cluster -flushall -flushdb -swapdb", true)]
    [InlineData("+echo +ping +@read +@write +@scripting +time +cluster", false)]
    public async Task User_has_the_whole_API_on_its_keys(string rules, bool isTracked)
    {
        await separate.Store.ExecuteAsync("ACL", ["SETUSER", "app", "reset", "on", ">x", "~app:*", "~akkakv:*", .. rules.Split(' ')]);
        await using var client = separate.NewClient("user=app,password=x");
        await client.DeleteAsync("app:value");
        await using var watcher = new Watcher(client, "app:value");
        await watcher.WaitForAsync(null);

        await using (await client.LockAsync("app:lock"))
            Assert.True(await client.CommitAsync(new KeyValueBatch().IfAbsent("app:value").Put("app:value", 1)));

        await watcher.WaitForAsync("1");
        Assert.Equal(["app:value"], await client.ListAsync("app:").Select(static pair => pair.Key).ToListAsync());
        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.GetAsync("other"));
        Assert.StartsWith("NOPERM", refused.Message, StringComparison.Ordinal);
        await Wait.UntilAsync(async () => await separate.HasTrackingClientAsync() == isTracked);
    }
}
