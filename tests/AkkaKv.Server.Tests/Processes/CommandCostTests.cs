using System.Diagnostics;
using System.Globalization;
using Xunit.Abstractions;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>
/// Counts what GET and SET cost a real server, so that a feature cannot slow them down unnoticed. One client waits for each pipeline, which
/// makes the counts independent of the machine's speed. Raise a limit only together with new measurements of the benchmark.
/// </summary>
[Collection(nameof(Alone))]
public sealed class CommandCostTests(ITestOutputHelper output) : ProcessTestBase
{
    /// <summary>The server's background work adds to some rounds, so one within the budget suffices.</summary>
    private const int RoundsMax = 8;

    /// <summary>The threads that a command passes. What the others do, such as compiling and gossiping, depends on time.</summary>
    private static readonly string[] CommandThreads = ["clients-", "replication", "log writer"];

    /// <summary>A GET allocates nothing, and the smallest object has 24 bytes. A pipeline takes the system calls of one command.</summary>
    private static readonly Budget[] Budgets =
    [
        new("SET", Depth: 1, Pipelines: 300, Bytes: 1600, SystemCalls: 14.9, WakeUps: 4.5),
        new("SET", Depth: 16, Pipelines: 100, Bytes: 280, SystemCalls: 14.9 / 16, WakeUps: 4.5 / 16),
        new("GET", Depth: 1, Pipelines: 3000, Bytes: 12, SystemCalls: 3.5, WakeUps: 1.5),
        new("GET", Depth: 16, Pipelines: 1000, Bytes: 4, SystemCalls: 3.5 / 16, WakeUps: 1.5 / 16),
    ];

    /// <summary>What a lone write at one of three servers costs all of them: the fixed cost of an entry.</summary>
    private static readonly Budget[] ClusterBudgets = [new("SET", Depth: 1, Pipelines: 500, Bytes: 6000, SystemCalls: 54, WakeUps: 13)];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Commands_allocate_and_wake_threads_no_more_than_their_budget(int count)
    {
        var servers = await StartAsync(count, isTraced: false);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });

        await AssertCostsAsync(servers, static budget => budget.Bytes, async () => (await Task.WhenAll(servers.Select(ReadAsync))).Sum());
        if (OperatingSystem.IsLinux())
            await AssertCostsAsync(servers, static budget => budget.WakeUps, () => Task.FromResult(servers.Sum(WakeUpsOf)));

        async Task<double> ReadAsync(ServerUnderTest server)
        {
            var metrics = (await http.GetStringAsync(server.UriOf("metrics"))).Split('\n');
            var line = metrics.Single(static line => line.StartsWith("dotnet_gc_allocated_bytes_total ", StringComparison.Ordinal));
            return double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
        }
    }

    [SkippableFact]
    public Task Commands_make_no_more_system_calls_than_their_budget() => AssertSystemCallsAsync(1);

    [HeavyFact]
    public Task Replicated_write_makes_no_more_system_calls_than_its_budget() => AssertSystemCallsAsync(3);

    private async Task AssertSystemCallsAsync(int count)
    {
        Strace.Require();
        var servers = await StartAsync(count, isTraced: true);
        var threads = servers.SelectMany(static server => ThreadsOfCommands(server.Process.Id)).ToList();
        Assert.True(threads.Count >= count * CommandThreads.Length, "A thread has been renamed.");

        await AssertCostsAsync(servers, static budget => budget.SystemCalls, () => Task.FromResult<double>(
            threads.Sum(thread => File.ReadAllBytes(Folder.At($"trace.{thread}")).AsSpan().Count((byte)'\n'))));
    }

    private async Task<List<ServerUnderTest>> StartAsync(int count, bool isTraced)
    {
        var servers = NewCluster(count).Servers.ToList();
        foreach (var server in servers)
        {
            // The tracer runs as a grandchild, and writes a line for each call into a file for each thread.
            if (isTraced)
                server.Launcher = ["strace", "-D", "-ff", "-qq", "-e", "raw=all", "-o", Folder.At("trace")];
            else
                server.Environment["DOTNET_TieredCompilation"] = "0"; // Code that is not optimized yet allocates half as much again.
            server.Start();
        }

        await Task.WhenAll(servers.Select(static server => server.WaitUntilReadyAsync()));
        return servers;
    }

    /// <summary>A file system may put the log writer to sleep any number of times in one fsync, so its wake-ups are left out.</summary>
    private static double WakeUpsOf(ServerUnderTest server) => ThreadsOfCommands(server.Process.Id)
        .Select(thread => File.ReadAllLines($"/proc/{server.Process.Id}/task/{thread}/status"))
        .Where(static status => !status[0].EndsWith("log writer", StringComparison.Ordinal))
        .Select(static status => status.Single(static line => line.StartsWith("voluntary_ctxt_switches", StringComparison.Ordinal)))
        .Sum(static line => double.Parse(line.Split('\t')[1], CultureInfo.InvariantCulture));

    private static List<string> ThreadsOfCommands(int process) =>
        [.. Directory.GetDirectories($"/proc/{process}/task").Where(IsCommandThread).Select(static task => Path.GetFileName(task))];

    private static bool IsCommandThread(string task)
    {
        try
        {
            var name = File.ReadAllText(Path.Combine(task, "comm"));
            return CommandThreads.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return false; // The thread has ended.
        }
    }

    /// <param name="readTotal">Returns the total of all servers so far.</param>
    private async Task AssertCostsAsync(List<ServerUnderTest> servers, Func<Budget, double> limitOf, Func<Task<double>> readTotal)
    {
        using var client = servers[^1].Connect();
        await readTotal(); // The first request for a page costs more than the others.
        foreach (var budget in servers.Count > 1 ? ClusterBudgets : Budgets)
        {
            var cost = double.MaxValue;
            for (var round = 0; round < RoundsMax && cost > limitOf(budget); round++)
                cost = await CostOfAsync(() => budget.SendRound(client), readTotal) / (budget.Pipelines * budget.Depth);
            output.WriteLine($"{budget}: {cost:F2}");
            Assert.True(cost <= limitOf(budget), $"Each command costs {cost:F2}, which exceeds {budget}.");
        }
    }

    /// <summary>Subtracts what an idle server uses in the same time, which includes the reading of the total.</summary>
    private static async Task<double> CostOfAsync(Action round, Func<Task<double>> readTotal)
    {
        var before = await readTotal();
        var start = Stopwatch.GetTimestamp();
        round();
        var duration = Stopwatch.GetElapsedTime(start);
        var after = await readTotal();
        await Task.Delay(duration);
        return after - before - (await readTotal() - after);
    }

    /// <summary>What each command of a pipeline may cost.</summary>
    /// <param name="Pipelines">The number in a round.</param>
    private sealed record Budget(string Command, int Depth, int Pipelines, double Bytes, double SystemCalls, double WakeUps)
    {
        private static readonly string Value = new('v', 100);

        public void SendRound(RawClient client)
        {
            var isWrite = Command == "SET";
            var requests = string.Concat(Enumerable.Range(0, Depth)
                .Select(key => isWrite ? RawClient.Wire(Command, $"key:{key}", Value) : RawClient.Wire(Command, $"key:{key}")));
            var replies = string.Concat(Enumerable.Repeat(isWrite ? "+OK\r\n" : $"${Value.Length}\r\n{Value}\r\n", Depth));
            for (var i = 0; i < Pipelines; i++)
            {
                client.Send(requests);
                client.Expect(replies);
            }
        }
    }
}
