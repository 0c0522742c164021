using System.Text.Json;

namespace AkkaKv.Sample.Tests;

/// <summary>Runs the sample application as processes, because users copy its code.</summary>
public sealed class SampleTests : IDisposable
{
    private static readonly string[] Carts = ["ada", "bob", "cy", "dee", "eve", "flo"];

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = Wait.Timeout };
    private readonly int[][] _ports = [.. FreePorts.Take(12).Chunk(4)];
    private readonly List<ChildProcess> _nodes = [];

    [HeavyFact]
    public async Task Carts_and_their_events_survive_the_kill_of_the_oldest_node()
    {
        Start(nodes: 3);

        // The first seed node founds the cluster, so it has the shard coordinator and the store's leader, and it gets the first shard.
        await AddToAllAsync(node: 0, "tea");
        await Task.WhenAll(_nodes.Select(static node => node.WaitForOutputAsync("The cluster has formed with 3 nodes")));
        await AddToAllAsync(node: 1, "tea");
        await AddToAllAsync(node: 2, "milk");
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var events = new StreamReader(await _http.GetStreamAsync(At(2, "events"), timeout.Token));

        var interrupted = AddToAllAsync(node: 1, "rice");
        _nodes[0].Kill();
        await interrupted;
        await AddToAllAsync(node: 2, "salt");

        foreach (var cart in Carts)
            Assert.Equal(["milk", "rice", "salt", "tea"], await ReadAsync(node: 1, cart));
        string[] items = ["tea", "milk", "rice", "salt"];
        for (var offset = 1; offset <= items.Length * Carts.Length; offset++)
        {
            var item = items[(offset - 1) / Carts.Length];
            Assert.Matches($@"^{offset} cart-\w+ ItemAdded {{ Item = {item} }}$", await events.ReadLineAsync(timeout.Token));
        }
    }

    [HeavyFact]
    public async Task Carts_are_served_after_a_restart_of_only_two_nodes_and_a_kill_while_the_third_joins()
    {
        Start(nodes: 3);
        await AddToAllAsync(node: 2, "tea");
        _nodes.ForEach(node => node.Dispose());
        _nodes.Clear();

        Start(nodes: 2);

        await AddToAllAsync(node: 1, "milk");
        Assert.Equal(["milk", "tea"], await ReadAsync(node: 0, Carts[0]));

        Start(nodes: 3);
        await _nodes[2].WaitForOutputAsync("Welcome from");
        _nodes[0].Kill();

        // The node that was killed may have been the only one that knew of the third, which then asks for a restart.
        await Wait.UntilAsync(() => _nodes[2].HasExited || _nodes[2].Output.Contains("The cluster has formed", StringComparison.Ordinal));
        if (_nodes[2].HasExited)
        {
            Assert.Equal(1, await _nodes[2].ExitCodeAsync());
            Assert.Contains("Start it again", _nodes[2].Output, StringComparison.Ordinal);
            _nodes[2].Dispose();
            _nodes.RemoveAt(2);
            Start(nodes: 3);
        }

        await AddToAllAsync(node: 2, "rice");
        Assert.Equal(["milk", "rice", "tea"], await ReadAsync(node: 1, Carts[0]));
    }

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _http.Dispose();
        _folder.Dispose();
    }

    /// <summary>Starts nodes until this many run.</summary>
    private void Start(int nodes)
    {
        var config = WriteConfiguration();
        for (var id = _nodes.Count + 1; id <= nodes; id++)
            _nodes.Add(new([ServerBuild.DotNet, Path.Combine(AppContext.BaseDirectory, "AkkaKv.Sample.dll"), config, $"{id}"]));
    }

    private string WriteConfiguration()
    {
        var servers = _ports.Select((port, i) => $$"""
            { id = {{i + 1}}, host = "127.0.0.1"
              cluster-port = {{port[0]}}, stream-port = {{port[1]}}, client-port = {{port[2]}}, http-port = {{port[3]}} }
            """);
        return _folder.Write("sample.conf", $$"""
            akkakv {
              data-directory = "{{_folder.Root}}"
              max-value-size = 1m
              log-segment-size = 8m
              {{Patience.Requests}}
              servers = [{{string.Join(',', servers)}}]
            }

            # A loaded machine must not make the nodes down each other.
            akka.cluster.failure-detector.acceptable-heartbeat-pause = 8s
            """);
    }

    /// <summary>A cart gets 503 while it moves, and while its node is paused for seconds.</summary>
    private async Task<string[]> ReadAsync(int node, string cart)
    {
        string? items = null;
        await _nodes[node].EventuallyAsync(
            async () => (items = await _http.TryGetStringAsync(At(node, $"carts/{cart}"))) is not null, $"the cart of {cart} is read");
        return JsonSerializer.Deserialize<string[]>(items!)!;
    }

    private Uri At(int node, string path) => new($"http://127.0.0.1:{_ports[node][3]}/{path}");

    private Task AddToAllAsync(int node, string item) => Task.WhenAll(Carts.Select(cart =>
        _nodes[node].EventuallyAsync(() => TryPutAsync(At(node, $"carts/{cart}/{item}")), $"{item} is in the cart of {cart}")));

    private async Task<bool> TryPutAsync(Uri item)
    {
        try
        {
            using var response = await _http.PutAsync(item, null);
            if (response.IsSuccessStatusCode)
                return true;
        }
        catch (HttpRequestException)
        {
            // The node is not listening yet.
        }

        await Task.Delay(200);
        return false;
    }
}
