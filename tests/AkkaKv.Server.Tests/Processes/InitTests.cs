using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Servers with <c>bootstrap = off</c> and <c>join</c>, as in production.</summary>
public sealed class InitTests : ProcessTestBase
{
    [HeavyFact]
    public async Task One_file_serves_the_first_start_growth_and_a_refill()
    {
        var cluster = NewCluster(2);
        var (first, second) = (cluster[1], cluster[2]);
        string[] servers = ["--servers", first.Address];
        Configure(cluster, servers: 1);
        await ServeUntilAsync(first, "SET key 1", "run `akkakv init`");
        await RunAsync(["init", .. servers], ExitCode.Success, "Created cluster");
        Assert.Equal("+OK", first.Ask("SET key 1"));

        Configure(cluster, servers: 2);
        await ServeUntilAsync(second, "GET key", "akkakv member add");
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        Assert.Equal("ok\n", await http.GetStringAsync(second.UriOf("healthz")));
        using var readiness = await http.GetAsync(second.UriOf("readyz"));
        Assert.Matches("^not ready: .*akkakv member add", await readiness.Content.ReadAsStringAsync());
        await RunAsync(["init", "--servers", second.Address], ExitCode.Success, "exists already. Nothing was changed");
        await RunAsync(
        [
            "member", "add", "2", "--read-replica", "--host", second.Host, "--cluster-port", $"{second.Ports.Cluster}",
            "--client-port", $"{second.ClientPort}", "--http-port", $"{second.Ports.Http}", .. servers,
        ]);
        await second.ExpectAsync("EXISTS key", ":1");

        second.Kill();
        Directory.Delete(second.DataDirectory, recursive: true);
        await ServeUntilAsync(second, "EXISTS key", ":1");

        var text = (await File.ReadAllTextAsync(cluster.ConfigFile)).Replace($"http-port = {second.Ports.Http}", "http-port = 0");
        var advice = await RunAsync(["doctor", "--config", Folder.Write("changed.conf", text), .. servers], exitCode: null);
        Assert.Matches("has no http-port for server 2.*akkakv member replace 2 2 ", advice);
        Assert.Contains("accepts clients without a password", advice, StringComparison.Ordinal);
    }

    private static Task ServeUntilAsync(ServerUnderTest server, string command, string reply)
    {
        server.Start();
        return server.Process.EventuallyAsync(() => server.Ask(command)?.Contains(reply, StringComparison.Ordinal) == true, reply);
    }

    private static void Configure(ProcessCluster cluster, int servers)
    {
        var addresses = cluster.Servers.Take(servers).Select(static server => $"\"{server.Address}\"");
        cluster.Configure($"bootstrap = off, join = [{string.Join(", ", addresses)}]", servers);
    }
}
