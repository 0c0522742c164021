using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests that what a graph keeps beyond its estimate stays within the share of old versions (rule R35).</summary>
[Trait("Speed", "Slow")]
public sealed class GraphMemoryTests
{
    private const int Elements = 1_500;

    private readonly SearchStore _store = new();
    private readonly GraphFixture _disk = new(seed: 0);

    [Fact]
    public void Pass_that_keeps_too_much_of_an_old_tree_continues_from_its_file_with_the_latest()
    {
        Add(..Elements, shift: 0);
        var heap = _store.Fill(partBytes: 110_000);
        var graphs = new GraphCache(GraphThresholds.Default, _disk, heap);
        graphs.Refresh(_store.Log.State, now: 0);
        for (var step = 0; step < 1_000; step++) graphs.Step();

        // The attributes replace all pages, and leave the vectors as they are.
        var most = 0L;
        for (var element = 0; element < Elements && graphs.Count > 0; element++)
        {
            _store.Do($$"""VSETATTR s e{{element}} {"n":1}""");
            graphs.Refresh(_store.Log.State, now: 0);
            most = Math.Max(most, heap.UsedOf(HeapShare.OldVersions));
        }

        Assert.Equal((0, 0), (graphs.Count, heap.UsedOf(HeapShare.OldVersions)));
        Assert.InRange(most, 200_000, heap.LimitOf(HeapShare.OldVersions));
        Assert.InRange(CatchUp(graphs), Elements - 1_000, Elements - 800);
    }

    [Fact]
    public void Dead_nodes_are_removed_before_they_use_up_the_share()
    {
        Add(..Elements, shift: 0);
        var heap = _store.Use(new HeapTable(36 * 15_000, maxMemory: 0));
        var graphs = new GraphCache(GraphThresholds.Default, files: null, heap);
        CatchUp(graphs);
        var graph = graphs.Find(database: 0, "s"u8);

        for (var element = 0; element < Elements / 8; element++)
        {
            Add(element..(element + 1), shift: Elements);
            CatchUp(graphs);
        }

        Assert.Same(graph, graphs.Find(database: 0, "s"u8));
    }

    [Fact]
    public void Saved_graph_is_loaded_without_its_free_ids_and_only_if_its_other_nodes_have_room()
    {
        _disk.Add(3_000);
        _disk.Open();
        _disk.CatchUp();
        _disk.Remove(1_000);
        _disk.CatchUp();
        _disk.Graph.Save();
        _disk.Remove(200);

        _disk.Open();
        Assert.InRange(_disk.CatchUp(), 0, 200);
        Assert.Equal(2_000, _disk.Graph.Version!.Graph.IdCount);
        Assert.InRange(_disk.Recall(), 0.9, 1);

        _disk.Open();
        _disk.Graph.SurplusBytesMax = 10_000;
        _disk.CatchUp();
        Assert.Equal(1_800, _disk.Graph.Version!.Graph.IdCount);
    }

    private void Add(Range elements, int shift)
    {
        var padding = string.Concat(Enumerable.Repeat(",0", 94));
        foreach (var element in Enumerable.Range(0, Elements).Take(elements))
            _store.Do($"VADD s FP32 floats:{element + shift},{100 + (element % 97)}{padding} e{element} NOQUANT EF 16");
    }

    /// <summary>Returns the work as a number of insertions.</summary>
    private int CatchUp(GraphCache graphs)
    {
        graphs.Refresh(_store.Log.State, now: 0);
        var steps = 0;
        while (graphs.Step()) steps++;
        return steps;
    }
}
