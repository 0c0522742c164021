using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Gateway.Health;
using AkkaKv.Resp;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>Brings real servers into every condition of docs/troubleshoot.md, and out of it by the advice that they print.</summary>
[Collection(nameof(Alone))]
public sealed class TroubleshootingTests : IDisposable
{
    /// <summary>The walks, by the conditions that they pass on their way to a healthy store.</summary>
    private static readonly Dictionary<string, Func<TroubleshootingTests, Task>> Walks = new()
    {
        ["not_created memory_full degraded no_majority unreachable majority_lost"] = static test => test.LoseMajorityAsync(),
        ["data_lost"] = static test => test.DamageOnlyServerAsync(),
        ["blocked"] = static test => test.BlockAllServersAsync(),
        ["degraded disks_full"] = static test => test.FillDisksAsync(),
        ["no_leader different_clusters"] = static test => test.SplitClusterAsync(),
        ["stopped"] = static test => test.BootstrapByAccidentAsync(),
        ["time_ahead"] = static test => test.CorrectClocksAsync(),
        ["disputed"] = static test => test.DivergeAsync(),
        ["no_slots no_majority"] = static test => test.RestartNewShardAsync(),
    };

    private readonly List<ProcessCluster> _clusters = [];
    private readonly List<string> _seen = [];

    public static TheoryData<string> Conditions => [.. Walks.Keys.Take(LongRun.Count(4, Walks.Count))];

    public void Dispose() => _clusters.ForEach(static cluster => cluster.Dispose());

    [Fact]
    public void Every_condition_is_documented_and_has_a_walk()
    {
        var all = Enum.GetValues<ConditionKind>().Select(ServerFacts.NameOf).Order().ToList();

        Assert.Equal(all, Operator.ConditionsIn("The cluster's condition"));
        Assert.Equal(all, Walks.Keys.SelectMany(static walk => walk.Split(' ')).Union(["healthy"]).Order());
    }

    [HeavyTheory]
    [MemberData(nameof(Conditions))]
    public async Task Printed_advice_leads_to_a_serving_store_with_its_data(string conditions)
    {
        await Walks[conditions](this);

        Assert.Equal(conditions, string.Join(' ', _seen.Except(["healthy"])));
        Assert.Equal("healthy", _seen[^1]);
    }

    /// <summary>Starts a server on damaged files, and returns its message.</summary>
    private static async Task<string> ExpectDamageAsync(ServerUnderTest server)
    {
        server.Start();
        Assert.Equal(3, await server.WaitForExitAsync());
        return server.Process.Errors;
    }

    private static string[] SegmentsOf(ServerUnderTest server) => [.. Directory.GetFiles(server.DataDirectory, "log-0*.wal").Order()];

    private static void KillAll(ProcessCluster cluster)
    {
        foreach (var server in cluster.Servers)
            server.Kill();
    }

    private Operator Operate(ProcessCluster cluster)
    {
        _clusters.Add(cluster);
        return new Operator(cluster, _seen);
    }

    private async Task<Operator> StartFilledAsync(ProcessCluster cluster)
    {
        var person = Operate(cluster);
        await cluster.StartAllAsync();
        Operator.Fill(cluster[1]);
        return person;
    }

    private async Task BlockAllServersAsync()
    {
        var person = Operate(new ProcessCluster(3, PoisonedStore.Settings));
        var (cluster, store) = (person.Cluster, new PoisonedStore(person.Cluster));
        await store.StartAsync();

        // Without a majority, the last server may never learn that the entry is committed.
        using var client = PoisonedStore.Send(cluster[1], "POISON key endless");
        await Wait.UntilAsync(() => cluster.Servers.Count(IsBlocked) >= 2, "the servers log that they are blocked");
        var blocked = cluster.Servers.First(IsBlocked);
        var status = await person.ExpectAsync("blocked", blocked);
        Assert.Contains(string.Join(' ', PoisonedStore.QuotedIn(blocked.Process.Output, "recover")), status);

        await store.RecoverAsync(status);
        foreach (var server in cluster.Servers)
            await person.ExpectIntactAsync(server);

        static bool IsBlocked(ServerUnderTest server) => server.LogLinesWith("This server applies no writes").Length > 0;
    }

    /// <summary>The servers start with clocks that are a day ahead, and restart with correct ones. Their values are cold.</summary>
    private async Task CorrectClocksAsync()
    {
        var person = Operate(new ProcessCluster(3, "tiering = on, max-memory = 2MiB, max-data = 64MiB"));
        var (cluster, first) = (person.Cluster, person.Cluster[1]);
        foreach (var server in cluster.Servers)
            WrongClock.Set(server, "+1d");
        await cluster.StartAllAsync();
        Operator.Fill(first);
        var token = AcquireLock("before");
        KillAll(cluster);
        foreach (var server in cluster.Servers)
            WrongClock.Correct(server);
        await cluster.StartAllAsync();

        var inAnHour = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 3600;
        var session = new string('x', 10_000);
        using (var client = Operator.LogIn(cluster[2]))
            client.RequireAll([.. Enumerable.Range(0, 500).Select(i => new[] { "SET", $"s{i}", session, "EXAT", $"{inAnHour}" })]);
        Assert.Contains("24.0 hours ahead", await person.ExpectAsync("time_ahead", first, isLocal: true));
        Assert.Empty(first.LogLinesWith("This machine's clock"));

        string[] backup = [cluster.At("saved.backup"), "--servers", first.Address];
        await Operator.RunAsync(["backup", .. backup]);
        Assert.Contains("keys would expire early", await Operator.RunAsync(["restore", .. backup, "--force"], exitCode: 1));

        KillAll(cluster);
        await person.FollowAsync(Operator.SectionOf("Wrong clocks"), "recover", first, "--yes");
        first.Start();
        await person.ExpectIntactAsync(first);
        using var reader = Operator.LogIn(first);
        Assert.InRange(reader.Require("EXPIRETIME", "s7").Integer, inAnHour - 1, inAnHour + 120);
        Assert.Equal(session, reader.Do("GET", "s7"));
        Assert.InRange(AcquireLock("after"), token + 1, long.MaxValue);

        long AcquireLock(string name)
        {
            using var client = Operator.LogIn(cluster[1]);
            return long.Parse(client.Do("EVAL", LockScripts.Acquire, "2", name, $"{name}-token", "claim", "1000"));
        }
    }

    private async Task LoseMajorityAsync()
    {
        var person = Operate(new ProcessCluster(3, "bootstrap = off"));
        var (cluster, survivor) = (person.Cluster, person.Cluster[3]);
        foreach (var server in cluster.Servers)
            server.Start();
        await Task.WhenAll(cluster.Servers.Select(static server => server.ExpectAsync("SELECT 0", "+OK")));
        await person.FollowAsync(await person.ExpectAsync("not_created", survivor), "init", survivor, "--servers", survivor.Address);
        Operator.Fill(survivor);

        using var client = Operator.LogIn(survivor);
        client.RequireAll([["SET", "ballast", new string('x', 1_000_000)], ["CONFIG", "SET", "maxmemory", "1000000"]]);
        Assert.Contains("CONFIG SET maxmemory", await person.ExpectAsync("memory_full", survivor, isLocal: true));
        client.Require("DEL", "ballast");

        cluster[1].Kill();
        Assert.Contains($"{cluster[1].Address} (server 1) is unreachable", await person.ExpectAsync("degraded", survivor));
        cluster[2].Kill();
        Assert.Contains("Start servers 1, 2", await person.ExpectAsync("no_majority", survivor, isLocal: true));
        Assert.Contains("Start servers 1, 2", await Operator.RunAsync(["member", "list", "--servers", survivor.Address]));
        using var killer = Operator.LogIn(survivor);
        client.SendInline("EVAL \"return redis.call('FLUSHALL')\" 0");
        await Wait.UntilAsync(() => killer.Do("SCRIPT", "KILL") == "OK", "the waiting script is killed");
        Assert.Contains("Script killed", client.Read().Text);
        survivor.Kill();
        await person.ExpectUnreachableAsync();

        survivor.Start();
        foreach (var server in cluster.Others(survivor))
        {
            FileDamage.FlipBit(SegmentsOf(server)[0], part: 0, bit: 1);
            server.Start(Regex.Match(await ExpectDamageAsync(server), "Start this server with ([a-z-]+)").Groups[1].Value);
        }

        await person.ExpectAsync("majority_lost", cluster[1], isLocal: true);
        var advice = await person.ExpectAsync("majority_lost", survivor, isLocal: true);
        Assert.Matches("stop all servers, .* most recent, and start that server.* aside, and start them with --join", advice);
        KillAll(cluster);
        File.Delete(Path.Combine(survivor.DataDirectory, "identity"));
        await person.FollowAsync(advice, "recover", survivor, "--yes", "--server", $"{survivor.Id}");
        survivor.Start();
        await survivor.WaitUntilReadyAsync();
        foreach (var server in cluster.Others(survivor))
        {
            Operator.MoveAside(server);
            server.Start("--join", survivor.Address, "-a", Operator.Password);
            string[] member = [$"{server.Id}", .. server.AddressOptions];
            await person.FollowAsync(advice, "member add", server, [.. member, "--servers", survivor.Address]);
        }

        await person.ExpectIntactAsync(cluster[1]);
    }

    private async Task DamageOnlyServerAsync()
    {
        var person = await StartFilledAsync(new ProcessCluster(1));
        var server = person.Cluster[1];
        await Operator.RunAsync(["backup", person.Cluster.At("saved.backup"), "--servers", server.Address]);
        Assert.Contains("only server", await LoseNewestSegmentAsync());

        // The server remembers that it has discarded its data, also without the flag.
        server.Start("--discard-damaged");
        await server.Process.WaitForOutputAsync("Moved damaged data");
        server.Kill();
        server.Start();
        var advice = await person.ExpectAsync("data_lost", server, isLocal: true);
        Assert.StartsWith("-LOADING", server.Ask("DBSIZE"), StringComparison.Ordinal);
        await Operator.RunAsync(["init", "--servers", server.Address], exitCode: 1);
        server.Kill();
        File.Delete(Path.Combine(server.DataDirectory, "emptied")); // Release 0.3.0 leaves no such file.
        await person.FollowAsync(advice, "recover", server, "--yes");
        server.Start();
        await person.ExpectIntactAsync(server);

        server.Kill();
        File.Delete(Path.Combine(server.DataDirectory, "identity"));
        File.Create(Path.Combine(server.DataDirectory, "emptied")).Dispose(); // Nor does it delete one.
        Assert.DoesNotContain("damaged-", await person.FollowAsync(await ExpectDamageAsync(server), "recover", server, "--yes"));

        // The snapshot alone is enough for a store's only server.
        foreach (var file in Directory.GetFiles(server.DataDirectory).Where(static file => Path.GetExtension(file) != ".kv"))
            File.Delete(file);
        await person.FollowAsync(await ExpectDamageAsync(server), "recover", server, "--yes");
        server.Start();
        await person.ExpectIntactAsync(server);

        server.Kill();
        Operator.MoveAside(server);
        server.Start();
        await person.FollowAsync(Operator.SectionOf("Damaged data"), "init", server, "--servers", server.Address);
        await person.FollowAsync(Operator.SectionOf("Damaged data"), "restore", server, "--servers", server.Address);
        await person.ExpectIntactAsync(server);

        Task<string> LoseNewestSegmentAsync()
        {
            using var client = Operator.LogIn(server);
            for (var newest = SegmentsOf(server)[^1]; SegmentsOf(server)[^1] == newest;)
                client.Require("SET", "ballast", new string('x', 500_000));
            client.Require("SET", "ballast", "lost");
            server.Kill();
            File.Delete(SegmentsOf(server)[^1]);
            return ExpectDamageAsync(server);
        }
    }

    /// <summary>The password is set while one disk is full, so that its server does not learn of it.</summary>
    private async Task FillDisksAsync()
    {
        var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(SmallDisks: 2));
        var person = Operate(cluster);
        Prerequisite.Require(cluster.HasSmallDisks ? null : cluster.NoSmallDisksReason);
        var transcript = new Transcript("Full disks", cluster);
        using var subscriber = cluster[3].Connect();
        subscriber.Require("SUBSCRIBE", "news");
        using var client = cluster[1].Connect();
        var keys = 0;

        using (var third = SmallDisk.Fill(cluster[3].DataDirectory))
        {
            await Wait.UntilAsync(() => Grow(third) && cluster[3].LogLinesWith("The disk is full").Length > 0, "the disk is full");
            await Wait.UntilAsync(async () => Grow(third) && !await cluster[3].IsReadyAsync(), "its server is not ready");
            Operator.Fill(cluster[1]);
            using var stranger = cluster[3].Connect();
            Assert.Matches("^-(LOADING|NOAUTH) ", stranger.Do("FLUSHALL"));
            using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            using var query = new StringContent("""{"database":0,"commands":[["DBSIZE"]]}""", null, "application/json");
            using var page = await browser.PostAsync(cluster[3].UriOf("keys"), query);
            Assert.Matches("LOADING|authentication required", await page.Content.ReadAsStringAsync());
            await Wait.UntilAsync(() => Grow(third) && subscriber.Socket.Poll(100_000, SelectMode.SelectRead), "the subscriber is dropped");
            Assert.Equal("", subscriber.ReadToEnd());
            Assert.Contains("its disk is full", await person.ExpectAsync("degraded", cluster[1]));
            await Operator.RepeatUntilAsync(third.FillUp, transcript.RunNextAsync());

            using var second = SmallDisk.Fill(cluster[2].DataDirectory);
            await Wait.UntilAsync(() => !Grow(second), "writes are refused");
            Assert.Contains("add disk space", await person.ExpectAsync("disks_full", cluster[1], isLocal: true));
            await Operator.RepeatUntilAsync(() => Grow(second), transcript.RunNextAsync());
        }

        await transcript.RunNextAsync();
        transcript.ExpectEnd();
        await person.ExpectIntactAsync(cluster[3]);

        bool Grow(SmallDisk disk)
        {
            disk.FillUp();
            return !client.Do("SET", $"ballast{keys++}", new string('x', 100_000)).StartsWith("-MISCONF", StringComparison.Ordinal);
        }
    }

    private async Task SplitClusterAsync()
    {
        var person = await StartFilledAsync(new ProcessCluster(3));
        var (cluster, stranger) = (person.Cluster, person.Cluster[3]);
        await person.ExpectIntactAsync(stranger);
        cluster[2].Kill();
        stranger.Kill();
        cluster.Configure("lease = 500ms");
        cluster[2].Start();
        await cluster[2].Process.WaitForOutputAsync("configuration differs");
        Assert.Contains("check their logs", await person.ExpectAsync("no_leader", cluster[1]));
        cluster[2].Kill();
        cluster.Configure("");

        await Operator.RunAsync(["recover", "--data", stranger.DataDirectory, "--config", cluster.ConfigFile, "--yes"]);
        await cluster.StartAllAsync();
        var advice = await person.ExpectAsync("different_clusters", cluster[1]);
        stranger.Kill();
        await person.FollowAsync(advice, "backup", stranger);
        Assert.Contains("move their data directories aside, and start them with --join", advice);
        Operator.MoveAside(stranger);
        stranger.Start("--join", cluster[1].Address, "-a", Operator.Password);
        await person.ExpectIntactAsync(stranger);
    }

    private async Task BootstrapByAccidentAsync()
    {
        var person = Operate(new ProcessCluster(3, options: new() { Configured = 1 }));
        var (cluster, first) = (person.Cluster, person.Cluster[1]);
        first.Start();
        await first.WaitUntilReadyAsync();
        foreach (var server in cluster.Others(first))
        {
            server.Start("--join", first.Address);
            await Operator.RunAsync(["member", "add", $"{server.Id}", .. server.AddressOptions, "--servers", first.Address]);
        }

        Operator.Fill(first);
        await person.ExpectIntactAsync(cluster[3]);
        KillAll(cluster);
        Operator.MoveAside(first);
        first.Start();
        await first.WaitUntilReadyAsync();
        cluster[2].Start();
        cluster[3].Start();

        var advice = await person.ExpectAsync("stopped", first);
        var join = Regex.Match(advice, @"stop it, move its data directory aside, and start it with (--join \S+\d)").Groups[1].Value;
        first.Kill();
        Operator.MoveAside(first);
        first.Start([.. join.Split(' '), "-a", Operator.Password]);
        await person.ExpectIntactAsync(first);
    }

    private async Task DivergeAsync()
    {
        var cluster = new ProcessCluster(3);
        foreach (var server in cluster.Servers)
        {
            server.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
            server.SimulateNextVersion();
        }

        cluster[2].Environment[StartupHook.WrongResultVariable] = "1";
        var person = await StartFilledAsync(cluster);
        await cluster[1].Process.EventuallyAsync(() => Send("NOVELTY", "same", "") == "OK", "the new command is available");
        cluster[3].Kill();
        await cluster[1].Process.EventuallyAsync(() => Send("NOVELTY", "different", "right") == "OK", "two servers commit");

        Assert.Contains("Take a backup from each server, then start any", await person.ExpectAsync("disputed", cluster[1], isLocal: true));
        foreach (var server in cluster.Others(cluster[3]))
            await Operator.RunAsync(["backup", cluster.At($"{server.Id}.backup"), "--servers", server.Address], 0, server.Environment);
        cluster[3].Start();
        await cluster[2].Process.WaitForOutputAsync("was repaired");
        await person.ExpectIntactAsync(cluster[2]);
        Assert.Equal("right", Send("GET", "different"));

        string Send(params string[] command)
        {
            using var client = Operator.LogIn(cluster[2]);
            return client.Do(command);
        }
    }

    /// <summary>The restarted server has no snapshot, so it knows neither its shard nor the password until it has a majority.</summary>
    private async Task RestartNewShardAsync()
    {
        var first = Operate(new ProcessCluster(1, "redis-cluster = on")).Cluster;
        var spare = Operate(new ProcessCluster(1, "redis-cluster = shard")).Cluster;
        var person = Operate(new ProcessCluster(3, "redis-cluster = shard"));
        var server = person.Cluster[1];
        string[] deployment = ["--servers", first[1].Address];
        await Task.WhenAll(_clusters.Select(static cluster => cluster.StartAllAsync()));
        await person.FollowAsync(await person.ExpectAsync("no_slots", server), "shard add", server, [server.Address, .. deployment]);
        await Operator.RunAsync(["shard", "move", $"{Resp.HashSlot.Of("k"u8)}", "1", .. deployment]);
        Operator.Fill(server);

        KillAll(person.Cluster);
        server.Start();
        await person.ExpectAsync("no_majority", server, isLocal: true);
        var status = await Operator.RunAsync(["status", .. deployment], exitCode: 1);
        Assert.Contains("Start servers 2, 3", status);
        Assert.DoesNotContain("different clusters", status);
        string[] replace = ["shard", "replace", "1", spare[1].Address, "--empty", .. deployment];
        Assert.Matches("may have its data.* Start servers 2, 3", await Operator.RunAsync(replace, exitCode: 1));
        server.Freeze();
        Assert.Contains("accepts connections", await Operator.RunAsync(replace, exitCode: 1));
        server.Thaw();

        await person.Cluster.StartAllAsync();
        await person.ExpectIntactAsync(server);
    }
}
