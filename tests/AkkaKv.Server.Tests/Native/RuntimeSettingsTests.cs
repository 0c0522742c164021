using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Server.Hosting;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Native;

/// <summary>Observes the effect of the settings in <c>AkkaKv.Server.csproj</c>. The native runtime ignores what it does not know.</summary>
[Collection(nameof(Alone))]
public sealed class RuntimeSettingsTests : NativeTestBase
{
    private const long MiB = 1 << 20;
    private const string SpinVariable = "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit";

    [SkippableFact]
    public async Task Server_collector_has_one_unbound_heap_a_small_budget_and_a_background_thread()
    {
        var server = await StartAsync(("DOTNET_PROCESSOR_COUNT", "4"));
        using var client = server.Connect();
        var (bytes, collections) = (await ReadMetricAsync(server, "allocated_bytes"), await ReadMetricAsync(server, "collections"));

        // Only garbage, so that the server starts no collections of its own.
        for (var i = 0; i < 300; i++)
            client.Require("EVAL_RO", "for i = 1, 10000 do local garbage = {i} end", "0");

        bytes = await ReadMetricAsync(server, "allocated_bytes") - bytes;
        collections = await ReadMetricAsync(server, "collections") - collections;
        Assert.InRange(bytes, 100 * MiB, long.MaxValue);
        Assert.InRange(bytes / collections, 2 * MiB, 4 * MiB);

        // The growth of the heap starts a background collection, and the first one creates its thread.
        var (process, keys) = ($"/proc/{server.Process.Id}", 0);
        while (!ThreadsNamed(".NET BGC").Any())
        {
            Assert.True(++keys < 2000, "No background collection has run.");
            client.Require("SET", $"{keys}", new string('v', 100_000));
        }

        Assert.Equal(StatusOf(process, "Cpus_allowed"), StatusOf(Assert.Single(ThreadsNamed(".NET Server GC")), "Cpus_allowed"));
        Assert.Empty(server.LogLinesWith("workstation GC"));

        IEnumerable<string> ThreadsNamed(string name) =>
            Directory.GetDirectories($"{process}/task").Where(thread => StatusOf(thread, "Name") == name);
    }

    [SkippableTheory]
    [InlineData("DOTNET_GCHeapHardLimit", "18000000")]
    [InlineData("DOTNET_GCHeapHardLimit", "0x18000000")]
    [InlineData("COMPlus_GCHeapHardLimit", "0X18000000")]
    [InlineData("DOTNET_GCHeapHardLimit", " 18000000\n")]
    public async Task Heap_limit_is_read_in_every_spelling_of_the_JIT(string variable, string value)
    {
        var server = await StartAsync((variable, value));

        await server.Process.WaitForOutputAsync("limited to 256 MiB for a heap limit of 384 MiB");
    }

    [SkippableFact]
    public void Heap_limit_that_is_no_hexadecimal_number_is_refused()
    {
        var (hasRun, output) = ChildProcess.TryRun("env", "DOTNET_GCHeapHardLimit=512M", Executable, "--version");

        Assert.False(hasRun);
        Assert.Contains("DOTNET_GCHeapHardLimit=512M: the value must be a hexadecimal number", output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Heap_limit_of_a_container_is_raised()
    {
        const long Container = 2048 * MiB;
        var launcher = PretendedContainer.Launcher(Folder.Root, Container);
        var (canMount, problem) = ChildProcess.TryRun(launcher[0], [.. launcher[1..], "true"]);
        Prerequisite.Require(canMount ? null : problem);

        var server = await StartAsync(launcher, []);
        using var client = server.Connect();

        Assert.Equal(Container * 3 / 5, client.Info("memory", "maxmemory"));
        await server.Process.WaitForOutputAsync($"for a heap limit of {TextFormat.Bytes(ProcessLimits.HeapBytesIn(Container))}");
    }

    [SkippableFact]
    public async Task Idle_workers_do_not_spin_unless_the_operator_asks_for_it()
    {
        Prerequisite.Require(ChildProcess.Find("strace") is null ? "strace is not installed." : null);

        var (sleeping, spinning) = (await CountYieldsAsync(), await CountYieldsAsync((SpinVariable, "46")));

        Assert.True(spinning > 5 * sleeping, $"The server yields {sleeping} times by default, and {spinning} times when it spins.");
    }

    private static async Task<long> ReadMetricAsync(ServerUnderTest server, string name)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metric = Regex.Match(await http.GetStringAsync(server.UriOf("metrics")), $@"\ndotnet_gc_{name}_total (\S+)\n");
        return (long)double.Parse(metric.Groups[1].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns null for a thread that has ended.</summary>
    private static string? StatusOf(string task, string field)
    {
        try
        {
            return File.ReadLines($"{task}/status").Select(static line => line.Split(":\t")).First(line => line[0] == field)[1];
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>A spinning worker yields its CPU between its attempts. HTTP requests run on the thread pool.</summary>
    private async Task<int> CountYieldsAsync(params (string Name, string Value)[] variables)
    {
        var trace = Folder.At($"trace-{variables.Length}");
        var server = await StartAsync(["strace", "-D", "-f", "--seccomp-bpf", "-e", "trace=sched_yield", "-o", trace], variables);
        var before = File.ReadLines(trace).Count();
        for (var i = 0; i < 200; i++)
        {
            await server.IsReadyAsync();
            await Task.Delay(5);
        }

        server.Kill();
        return File.ReadLines(trace).Count() - before;
    }

    private Task<ServerUnderTest> StartAsync((string Name, string Value) variable) => StartAsync([], [variable]);

    private async Task<ServerUnderTest> StartAsync(string[] launcher, (string Name, string Value)[] variables)
    {
        var cluster = NewCluster(1);

        // The test runner has this setting in its environment, which would hide its absence from the executable.
        cluster[1].Launcher = ["env", "-u", SpinVariable, .. variables.Select(static one => $"{one.Name}={one.Value}"), .. launcher];
        await cluster.StartAllAsync();
        return cluster[1];
    }
}
