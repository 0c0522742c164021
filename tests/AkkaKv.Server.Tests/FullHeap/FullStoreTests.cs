using AkkaKv.Core.Operations;
using AkkaKv.Server.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>
/// No client can end a server that has the heap of a container, and whose store is filled to that container's default limit. The ordinary
/// run has one server and a few cases. The long run has three servers, and sends every case of the command table on both heaps,
/// and on the small one with tiering.
/// </summary>
[Collection(nameof(Alone))]
public sealed class FullStoreTests(ITestOutputHelper output) : ProcessTestBase
{
    private const int TinyHeap = 160;
    private const int SmallHeap = 432;
    private const int LargeHeap = 928;

    private const string Burst = "bursts", Tenants = "an index for each tenant", Filter = "an oversized filter";
    private const string Sizes = "values of all sizes in all databases", Scripts = "short scripts";

    /// <summary>What a hundred clients make the server keep beyond the room in its heap. The notation is in charges.txt.</summary>
    private static readonly string[] Holdings = LongRun.Cases<string>(
        [
            "3× SUBSCRIBE ‹10000:new%:§›",
            "MULTI ; 20× SET k «100000:v»",
            "SELECT 8 ; 300× GET p0",
        ],
        [
            "BLPOP ‹50000:new§› 0",
            "XREAD BLOCK 0 STREAMS ‹20000:new§› ‹20000:$›",
            "3× WATCH ‹10000:new%:§›",
            "3× PSUBSCRIBE ‹5000:new%:§*›",
            "3× SSUBSCRIBE ‹10000:{a}new%:§›",
            "SUBSCRIBE channel",
            "HELLO 3 ; CLIENT TRACKING ON ; 5× MGET ‹10000:new%:§›",
            "HELLO 3 ; CLIENT TRACKING ON BCAST ‹100:PREFIX new§:«20000:p»›",
            "CLIENT SETNAME «2000000:n»",
            "30× PUBLISH channel «100000:m»",
            "3× XRANGE akkakv:changes - + COUNT 100000",
            "BACKUP BEGIN",
            "20× EVAL return·'new%«100000:x»' 0",
            "20× SCRIPT LOAD return·'new%«100000:x»'",
            "20× FUNCTION LOAD #!lua·name=f%¶--new«100000:x»¶redis.register_function('f%',function()·end)",
            "20× ACL SETUSER new% ‹1000:~pattern§«80:p»›",
            "50× FT.CREATE new% PREFIX 1 none SCHEMA ‹50:f§ TEXT›",
        ]);

    public static TheoryData<int, string, bool> EmptyStores => RowsOf(LongRun.Cases([Burst], [Tenants, Filter, Sizes, Scripts]));

    public static TheoryData<int, string, bool> FullStores
    {
        get
        {
            var rows = RowsOf((LongRun.IsOn ? Ballast.All : [Ballast.Hashes]).Select(static one => one.Name));
            if (!LongRun.IsOn) rows.Add(TinyHeap, Ballast.Attachments.Name, true);
            return rows;
        }
    }

    /// <summary>FLUSHALL would remove the ballast, so it ends each test instead.</summary>
    private static IEnumerable<ChargeCase> Cases => ChargeCase.All.Where(static one =>
        one.Line != "FLUSHALL" && (LongRun.IsOn || (one.IsEssential && one.Section is "long strings" or "small hashes")));

    [HeavyTheory]
    [MemberData(nameof(FullStores))]
    public async Task Full_store_survives_its_clients_and_restarts(int heap, string data, bool isTiered)
    {
        // The kinds of data without an index divide the sections among them. The heaps differ in their sections and policies.
        var ballast = Array.Find(Ballast.All, one => one.Name == data)!;
        var turn = Array.IndexOf(Ballast.All, ballast) + (heap == SmallHeap ? 0 : 1);
        var hasFewKeys = ballast == Ballast.Collections; // A cache would evict them all at once.
        if (hasFewKeys && isTiered) ballast = Ballast.TieredCollections;
        var store = await StartAsync(heap, isCache: turn % 2 == 0 && !hasFewKeys, isWeighted: hasFewKeys, isTiered);
        var run = new CommandRun(store, scale: heap == SmallHeap ? 2.5 : 7.5);
        await store.FillAsync(ballast);

        if (ballast.Database != 0)
        {
            var cases = Cases.GroupBy(static one => one.Section).Where((_, section) => !LongRun.IsOn || section % 3 == turn % 3)
                .SelectMany(static section => section.OrderBy(CommandRun.ChangesData));

            // Unscaled data shows nothing on the large heap that it does not show on the small one.
            foreach (var one in cases.Where(one => heap == SmallHeap || !CommandRun.ChangesData(one))) await run.RunAsync(one);
            Assert.True(run.AcceptedBalance >= 0, "Most cases have failed, so they prove nothing.");
            await run.ClearAsync();
            await store.StepAsync("a refill", store.RefillAsync);
            foreach (var line in Holdings) await HoldAsync(store, line);
        }

        foreach (var query in ballast.Queries) await QueryAsync(store, ballast, query);
        await store.StepAsync("a snapshot and a backup beside overwrites", () => BesideOverwritesAsync(store, ballast, async () =>
        {
            await Task.WhenAll(store.SnapshotAsync(), Task.Run(() => ServerBackup.TryTake(store.First)));
        }));
        await store.StepAsync("new data in place of deleted data, beside a snapshot", store.ReplacePaddingAsync);
        if (store.Servers.Count > 1) await store.StepAsync("a follower installs a snapshot", () => InstallAsync(store, ballast));
        await store.StepAsync("commands that a full store accepts", () => GrowAsync(store, ballast));
        await store.StepAsync("a restart", store.RestartAsync);
        await store.StepAsync("FLUSHALL", async () =>
        {
            await store.First.ExpectAsync("FLUSHALL", "+OK");
            await store.First.ExpectAsync("SET key value", "+OK");
        });
        store.AssertNoFaults();
    }

    [Theory]
    [MemberData(nameof(EmptyStores))]
    public async Task Store_that_begins_empty_survives(int heap, string load, bool isTiered)
    {
        var isCache = load == Filter || (load, heap) == (Burst, LargeHeap);
        var store = await StartAsync(heap, isCache, isWeighted: load == Filter, isTiered);

        await (load switch
        {
            Burst => BurstAsync(store),
            Tenants => AddTenantsAsync(store),
            Filter => ReserveFilterAsync(store),
            Sizes => FillDatabasesAsync(store),
            _ => RunScriptsAsync(store),
        });

        if (LongRun.IsOn) await store.StepAsync("a restart", store.RestartAsync);
        store.AssertNoFaults();
    }

    /// <summary>The index needs a copy of each document, while the script keeps all of them for a rollback.</summary>
    [HeavyTheory]
    [InlineData(SmallHeap, false)]
    [InlineData(TinyHeap, true)]
    public async Task Full_store_survives_the_deletion_of_all_documents(int heap, bool isTiered)
    {
        // The query builds the index during a replay too.
        const string Script = "redis.pcall('FT.SEARCH', 'all', '*') for i = 0, ARGV[1] - 1 do redis.call('DEL', 'k' .. i) end";
        var store = await StartAsync(heap, isCache: false, isWeighted: false, isTiered);
        await store.FillAsync(Ballast.Notes);

        await store.StepAsync("a script deletes all documents", async () =>
        {
            await new Traffic([["EVAL", Script, "0", $"{store.Items}"]]).SendAsync(store.First);
            await store.First.Process.EventuallyAsync(() => store.First.Ask("DBSIZE") == ":1", "the documents are deleted");
        });
        await store.StepAsync("a restart", store.RestartAsync);

        store.AssertNoFaults();
    }

    private static TheoryData<int, string, bool> RowsOf(IEnumerable<string> names)
    {
        var rows = new TheoryData<int, string, bool>();
        foreach (var name in names)
        {
            foreach (var heap in LongRun.Cases([SmallHeap], [LargeHeap])) rows.Add(heap, name, false);
            if (LongRun.IsOn) rows.Add(SmallHeap, name, true);
        }

        return rows;
    }

    /// <summary>Sends each command that creates keys from a hundred clients at once.</summary>
    private static async Task BurstAsync(FullStore store)
    {
        var run = new CommandRun(store, scale: 1);
        var cases = Cases.Where(static one => one.Line.Contains(" new", StringComparison.Ordinal)
            && !one.Line.Contains("dump:", StringComparison.Ordinal)
            && one.Operations.Any(static operation => operation.Is(CommandFlags.DenyOutOfMemory))).ToList();
        Assert.NotEmpty(cases);
        foreach (var one in cases) await run.BurstAsync(one);
        await store.StepAsync("a burst beside subscribers", () => BurstBesideSubscribersAsync(store));
    }

    /// <summary>The clients of an empty store borrow memory that the data can take back within a fraction of a second.</summary>
    private static async Task BurstBesideSubscribersAsync(FullStore store)
    {
        var subscriptions = new Traffic(CommandRun.Expand("SUBSCRIBE ‹200:new§«3000:c»›"));
        await subscriptions.SendFromManyAsync([store.First], 3 * CommandRun.CrowdTime, reads: static _ => true, meanwhile: async () =>
        {
            using var client = store.Connect();
            client.Pipeline(CommandRun.Expand("310× SETRANGE k% 1000000 x"));
            Assert.InRange(client.Info("memory", "heap_clients_used"), 1 << 20, client.Info("memory", "heap_clients_limit") * 3 / 2);
        });
        await store.First.ExpectAsync("FLUSHALL", "+OK");
    }

    /// <summary>Creates indexes, each with a document that changes, until the store refuses that.</summary>
    private static Task AddTenantsAsync(FullStore store)
    {
        var texts = Enumerable.Range(0, 2).Select(static version =>
            string.Join(' ', Enumerable.Range(0, 3000).Select(word => $"word{((word * word) + version) % 797}"))).ToList();

        return store.StepAsync(Tenants, async () =>
        {
            // This is room for about 4,300 tenants. Each index is built from a scan of all keys, so the time grows with their square.
            await store.PadAsync(freeBytes: 160 << 20);
            string? error = null;
            for (var first = 0; error?.StartsWith("OOM", StringComparison.Ordinal) != true; first += 100)
            {
                // An entry that changes definitions takes time for each existing index, so one transaction creates many.
                var tenants = Enumerable.Range(first, 100).ToList();
                var creations = tenants.Select(static tenant => $"FT.CREATE index{tenant} PREFIX 1 {tenant}: SCHEMA body TEXT".Split(' '));
                string[] query = ["FT.SEARCH", $"index{tenants[^1]}", "*", "LIMIT", "0", "0"];
                error = await new Traffic(
                [
                    ["MULTI"], .. creations, ["EXEC"], query,
                    .. texts.SelectMany(text => tenants.Select(tenant => new[] { "HSET", $"{tenant}:doc", "body", text }).Append(query)),
                ]).SendAsync(store.First);
            }
        });
    }

    /// <summary>Each database has slabs of its own for each size.</summary>
    private static Task FillDatabasesAsync(FullStore store) => store.StepAsync(Sizes, async () =>
    {
        var random = new Random(1);
        string? error = null;
        for (var first = 0; error is null; first += 100)
        {
            var writes = Enumerable.Range(first, 100).Select(key =>
                new[] { "SETRANGE", $"k{key}", $"{(int)Math.Pow(2, 7 + (9.4 * random.NextDouble()))}", "x" });
            error = await new Traffic([["SELECT", $"{first / 100 % 16}"], .. writes]).SendAsync(store.First);
        }

        Assert.StartsWith("OOM", error, StringComparison.Ordinal);
    });

    /// <summary>Applications that put their values into the source send a new script with each call.</summary>
    private static Task RunScriptsAsync(FullStore store) => store.StepAsync(Scripts, async () =>
    {
        await store.PadAsync(freeBytes: 8 << 20);
        var calls = Enumerable.Range(0, 200_000).Select(static i => new[] { "EVAL", $"return redis.call('set', KEYS[1], {i})", "1", "k" });
        foreach (var batch in calls.Chunk(5000)) Assert.Null(await new Traffic(batch).SendAsync(store.First));
    });

    /// <summary>A filter that exceeds the limit must evict nothing else.</summary>
    private static async Task ReserveFilterAsync(FullStore store)
    {
        await store.FillAsync(new Ballast("values", "redis.call('SET', 'k' .. i, string.rep('v', 10000))", 20));
        await store.PadAsync(freeBytes: 32 << 20);
        using var client = store.Connect();
        var before = client.Info("stats", "evicted_keys");

        for (var attempt = 0; attempt < 5; attempt++)
        {
            client.Request("BF.RESERVE", "seen", "0.01", "1000000000");
            await Task.Delay(TimeSpan.FromSeconds(1)); // The servers announce their limits with their heartbeats.
        }

        Assert.InRange(client.Info("stats", "evicted_keys") - before, 0, 1);
    }

    /// <summary>While the clients are connected, another publishes to them for a while.</summary>
    private static Task HoldAsync(FullStore store, string line) => store.StepAsync($"clients keep {line}", async () =>
    {
        await store.PadAsync();
        var readsReplies = !line.Contains(" GET ", StringComparison.Ordinal) && line != "SUBSCRIBE channel";
        var messages = new Traffic(CommandRun.Expand($"{LongRun.Count(10, 2000)}× PUBLISH channel «60000:m»"));
        var commands = line.Split(" ; ").SelectMany(static part => CommandRun.Expand(part));
        var time = LongRun.Count(1, 5) * CommandRun.CrowdTime;
        await new Traffic(commands).SendFromManyAsync([store.First], time, _ => readsReplies, meanwhile: () =>
            messages.SendFromManyAsync([store.First], 2 * time, reads: static _ => true, clients: 1));
        await store.First.ExpectAsync("SCRIPT FLUSH", "+OK");
    });

    /// <summary>Runs a slow read in the log, from a hundred clients, and alone beside writes.</summary>
    private static Task QueryAsync(FullStore store, Ballast ballast, string query) => store.StepAsync(query, async () =>
    {
        await store.PadAsync();
        var commands = CommandRun.Expand(query);
        await CommandRun.InLog(commands).SendAsync(store.First);
        await new Traffic(commands).SendFromManyAsync(store.Servers, 5 * CommandRun.CrowdTime, reads: static _ => true);
        await BesideOverwritesAsync(store, ballast, () => new Traffic([.. commands, .. commands, .. commands]).SendAsync(store.First));
    });

    private static async Task BesideOverwritesAsync(FullStore store, Ballast ballast, Func<Task> work)
    {
        await store.PadAsync(freeBytes: 4 << 20);
        using var end = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 3).Select(writer => Task.Factory.StartNew(
            () => Overwrite(writer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToList();
        try
        {
            await work();
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(writers);
        }

        void Overwrite(int writer)
        {
            using var client = store.Connect(ballast.Database);
            var random = new Random(writer);
            while (!end.IsCancellationRequested)
                client.Pipeline([.. Enumerable.Range(0, 4).Select(_ => ballast.Call(ballast.Overwrite, random.Next(store.Items / 2)))]);
        }
    }

    /// <summary>A frozen follower misses more than the others keep of their logs, and then replaces its full state.</summary>
    private static async Task InstallAsync(FullStore store, Ballast ballast)
    {
        var follower = store.Servers[^1];
        await store.PadAsync(freeBytes: 4 << 20);
        follower.Freeze();
        try
        {
            var writes = new Traffic(CommandRun.Expand("50× SET filler «1000000:v»"));
            var rounds = 0;
            await store.First.Process.EventuallyAsync(
                async () => await writes.SendAsync(store.First) is null && ++rounds == 4, "the log grows", FullStore.StepTimeout);
            await store.SnapshotAsync();
        }
        finally
        {
            follower.Thaw();
        }

        await BesideOverwritesAsync(store, ballast, () => follower.Process.EventuallyAsync(
            () => Task.FromResult(follower.Ask("EXISTS filler") == ":1"), "the follower catches up", FullStore.StepTimeout));
    }

    /// <summary>Repeats the commands until the store refuses them.</summary>
    private static async Task GrowAsync(FullStore store, Ballast ballast)
    {
        await store.PadAsync();
        foreach (var commands in ballast.Growth(store.Items).Chunk(ballast.ItemsPerCall * 4))
        {
            var error = await new Traffic([["SELECT", $"{ballast.Database}"], .. commands]).SendAsync(store.First);
            if (error?.StartsWith("OOM", StringComparison.Ordinal) == true) return;
        }
    }

    /// <param name="isWeighted">
    /// True if large collections must lower the limit, as they do in a container. An explicit <c>max-memory</c> would prevent that.
    /// </param>
    private async Task<FullStore> StartAsync(int heap, bool isCache, bool isWeighted, bool isTiered)
    {
        int? maxMemory = isWeighted || heap == TinyHeap ? null : heap == SmallHeap ? 304 : 614;
        var store = Own(new FullStore(heap, maxMemory, isCache, isTiered, output.WriteLine));
        await store.StartAsync();
        return store;
    }
}
