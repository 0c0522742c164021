using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core.Search;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Tests.Routing;

namespace AkkaKv.Gateway.Tests.Commands;

public sealed class VectorGraphTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Server_builds_and_saves_a_graph_and_frees_it_with_the_index()
    {
        using var fixture = new GatewayFixture(
            settings => settings with { GraphDirectory = _folder.At("graphs"), FindFreeBytes = FreeBytes });
        using var client = new ProcessorClient(fixture.Context);
        Create(client);
        Add(client, from: 0, count: 2100);

        await Wait.UntilAsync(() => Task.FromResult(fixture.Context.Search.Graphs is { Count: 1, Lag: 0 }));

        Assert.Single(Directory.GetFiles(_folder.At("graphs")));
        Assert.Contains("search_vector_graphs:1\r\nsearch_vectors_not_in_graphs:0", client.Execute(["INFO", "search"])[0].Text);
        string[] query = ["FT.SEARCH", "i", "*=>[KNN 1 @v $q]", "NOCONTENT", "DIALECT", "2", "PARAMS", "2", "q", VectorOf(77)];
        Assert.Equal("[1, v:77]", client.Execute(query)[0].ToString());
        client.Execute(["FT.DROPINDEX", "i"]);
        await Wait.UntilAsync(() => Task.FromResult(fixture.Context.Search.Graphs.Count == 0));
    }

    [Fact]
    public void Only_writes_that_may_add_vectors_wait_for_a_graph_that_is_behind()
    {
        using var fixture = new GatewayFixture();

        // No thread builds the graphs of this context.
        var settings = fixture.Context.Settings with { Statistics = new() };
        var gateway = new GatewayContext(settings, fixture.Replica, fixture.Context.KeyValue, ActorRefs.Nobody, NoLogger.Instance);
        using var client = new ProcessorClient(gateway) { FrozenAt = 0 };
        Create(client);
        Add(client, from: 0, count: 1100);
        gateway.Search.Graphs.Refresh(fixture.Replica.State, now: 0);
        Add(client, from: 1100, GraphThresholds.Default.LagMax + 1);
        gateway.Search.Graphs.Refresh(fixture.Replica.State, now: 0);

        client.Execute(["HSET", "other", "v", "b"], ["HSET", "v:2", "a", "b"], ["SET", "v:text", "v"], ["HGET", "v:1", "v"]);
        client.Execute(["DEL", "v:1"], ["SELECT", "1"], ["HSET", "v:1", "v", "b"]);
        Assert.Equal(0, client.Now);
        var replies = client.Execute(["SELECT", "0"], ["HSET", "v:1", "v", VectorOf(1)], ["HSET", "v:2", "v", VectorOf(2)]);
        Assert.Equal(("OK 1 0", 2000), (string.Join(' ', replies), client.Now));

        gateway.Search.Graphs.Step(10 * GraphWork.Insertion);
        gateway.Search.Graphs.Refresh(fixture.Replica.State, now: 0);
        Assert.False(gateway.Search.Graphs.HoldsWrites);
    }

    [Fact]
    public void Failure_of_the_directory_is_only_a_warning()
    {
        var warnings = new List<string>();
        File.WriteAllText(_folder.At("file"), "");
        var blocked = CacheDirectory.OfGraphs(_folder.At("file"), FreeBytes, warnings.Add);
        var full = CacheDirectory.OfGraphs(_folder.At("graphs"), FreeBytes, warnings.Add);

        Assert.False(blocked.TryWrite("1", bytes: 1, static output => output.WriteByte(1)));
        Assert.False(full.TryWrite("1", bytes: 1L << 60, static output => output.WriteByte(1)));
        Assert.False(full.TryWrite("1", bytes: 1, static _ => throw new IOException("No space left on device")));
        Assert.Null(full.Read("1", static input => input));

        Assert.Empty(blocked.List().Concat(full.List()));
        Assert.Equal(4, warnings.Count);
    }

    [Fact]
    public void Closing_the_directory_ends_a_save_and_a_load_and_keeps_only_complete_files()
    {
        var (directory, piece, written) = (CacheDirectory.OfGraphs(_folder.At("graphs"), FreeBytes, Assert.Fail), new byte[1_000], 0);
        void WriteMegabytes(Stream output)
        {
            for (written = 0; written < 4_000_000; written += piece.Length) output.Write(piece.AsSpan());
        }

        Assert.True(directory.TryWrite("1", bytes: 1, WriteMegabytes));

        Assert.Throws<OperationCanceledException>(() => directory.TryWrite("2", bytes: 1, output =>
        {
            directory.Close();
            WriteMegabytes(output);
        }));
        Assert.Throws<OperationCanceledException>(() => directory.Read("1", input => $"{input.Read(piece.AsSpan())}"));

        Assert.InRange(written, 0, 1_000_000);
        Assert.Equal(["1"], directory.List());
    }

    private static long? FreeBytes() => 1L << 30;

    private static string VectorOf(int number) => Encoding.Latin1.GetString(BitConverter.GetBytes((float)number));

    private static void Create(ProcessorClient client) => client.Execute(
        "FT.CREATE i PREFIX 1 v: SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 EF_CONSTRUCTION 20".Split(' '));

    private static void Add(ProcessorClient client, int from, int count)
    {
        foreach (var batch in Enumerable.Range(from, count).Chunk(500))
            client.Execute(batch.Select(static i => new[] { "HSET", $"v:{i}", "v", VectorOf(i) }));
    }
}
