using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests a graph that follows a tree (rule R35).</summary>
[Trait("Speed", "Slow")]
public sealed class GraphTests
{
    private readonly GraphFixture _fixture = new(seed: 1);

    [Fact]
    public void Graph_finds_the_nearest_vectors_with_a_filter_and_within_a_radius()
    {
        Build(4000);

        Assert.InRange(_fixture.Recall(), 0.97, 1);
        Assert.InRange(_fixture.Recall(static query => query with { Filter = static (key, _) => key[0] % 5 == 0 }), 0.97, 1);
        Assert.InRange(_fixture.Recall(static query => query with { Radius = 0.2, Count = long.MaxValue, Breadth = 10 }), 0.97, 1);

        var budget = WorkBudget.Unlimited();
        NeighbourSearch.Run(_fixture.Graph, _fixture.Tree, _fixture.NewQuery(), budget);
        Assert.InRange(budget.Elements / BeamSearch.CostOfVisit(_fixture.Graph.Space), 40, 400);
    }

    [Fact]
    public void Search_that_cannot_give_enough_results_leaves_them_to_a_scan()
    {
        Build(1500);
        var query = _fixture.NewQuery();

        Assert.Null(_fixture.Search(query with { Filter = static (key, _) => key is [7, 0, ..] }));
        Assert.Null(_fixture.Search(query with { Count = long.MaxValue }));
        Assert.Null(_fixture.Search(query with { Breadth = int.MaxValue }));
        Assert.Null(_fixture.Search(query with { Passing = 20 }));
        Assert.Null(_fixture.Search(query with { Space = (VectorFormat)query.Space with { Metric = DistanceMetric.Ip } }));
    }

    [Fact]
    public void Query_sees_its_own_version_whether_the_graph_is_behind_it_or_ahead()
    {
        Build(3000);
        var before = _fixture.Tree;
        _fixture.Remove(12);
        _fixture.Add(12);
        var added = TreeDiff.FindChanges(before, _fixture.Tree).ToList();
        Assert.True(_fixture.Graph.TryFollow(_fixture.Tree));

        do
        {
            foreach (var (key, value, isRemoved) in added)
            {
                var vector = isRemoved ? before.Find(key.Span).Value.ToArray() : value.ToArray();
                Assert.Equal(!isRemoved, _fixture.Search(_fixture.NewQuery(vector))![0].Distance == 0);
                Assert.Equal(isRemoved, _fixture.Search(_fixture.NewQuery(vector), before)![0].Distance == 0);
            }
        }
        while (_fixture.Graph.Step(3 * GraphWork.Insertion));
    }

    [Fact]
    public void Query_finds_what_the_graph_adds_while_it_is_searched()
    {
        Build(2500);
        while (_fixture.Graph.Version!.Graph.Nodes[^1] is null) Grow(1);
        var (before, near) = (_fixture.Tree, _fixture.NewVector());
        for (var i = 0; i < 40; i++) _fixture.Add(1, [(byte)i, .. near[1..]]);
        _fixture.Graph.TryFollow(_fixture.Tree);
        _fixture.Graph.Step(1);

        // The filter is first called when the search has taken the array of nodes, which the new ones outgrow.
        var query = _fixture.NewQuery(near) with { Count = 40, Filter = CompleteGraph };
        var results = _fixture.Search(query)!;

        Assert.Equal(40, results.Count(found => !before.TryGet(found.Key.Span, out _)));

        bool CompleteGraph(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            _fixture.Graph.Step(int.MaxValue);
            return true;
        }
    }

    [Fact]
    public void Node_holds_no_page_of_a_removed_element()
    {
        var common = _fixture.NewVector();
        _fixture.Add(3, common);
        Build(1500);
        var holder = _fixture.Graph.Version!.Graph.Nodes.First(static node => node!.Others.Count == 2)!;
        _fixture.Tree = _fixture.Tree.Remove(holder.Vector.Key, writer: null);
        _fixture.Remove(20);
        _fixture.CatchUp();

        var pages = new ElementRange(0, _fixture.Tree.Count).In(_fixture.Tree).Select(static element => element.CurrentPage);
        var held = _fixture.Graph.Version.Graph.Nodes.OfType<GraphNode>().SelectMany(static node => node.Others.Append(node.Vector));
        Assert.Equal(Enumerable.Repeat(common.Length, 20), held.Select(static one => one.Page).Except(pages).Select(page => page.Length));
    }

    [Fact]
    public void Pass_ends_if_its_tree_has_shrunk_by_megabytes()
    {
        Build(1100);
        var small = _fixture.Tree;
        _fixture.Add(1, new byte[100_000 * GraphFixture.Dimensions * sizeof(float)]);
        _fixture.Graph.TryFollow(_fixture.Tree);
        _fixture.Graph.Step(1);

        Assert.False(_fixture.Graph.TryFollow(small));
    }

    [Fact]
    public void Recall_and_size_stay_the_same_while_all_vectors_are_replaced_and_most_removed()
    {
        Build(2000);
        for (var round = 0; round < 15; round++)
        {
            _fixture.Remove(400);
            _fixture.Add(400);
            _fixture.CatchUp();
        }

        Assert.InRange(_fixture.Recall(), 0.97, 1);
        Assert.InRange(_fixture.Graph.Version!.Graph.IdCount, 2000, 2300);

        Grow(3000);
        _fixture.Remove(3800);
        _fixture.CatchUp();

        Assert.InRange(_fixture.Recall(), 0.97, 1);
        Assert.Equal(1200, _fixture.Graph.Version.Graph.Count);
    }

    [Fact]
    public void Equal_vectors_share_a_node_and_hide_no_others()
    {
        var common = _fixture.NewVector();
        _fixture.Add(1500, common);
        Build(1500);

        Assert.Equal(1501, _fixture.Graph.Version!.Graph.Count);
        Assert.Equal(50, _fixture.Search(_fixture.NewQuery(common) with { Count = 50 })!.Count(static one => one.Distance == 0));

        var copies = new ElementRange(0, 3000).In(_fixture.Tree).Where(one => one.Value.SequenceEqual(common)).ToList();
        foreach (var copy in copies[..^3]) _fixture.Tree = _fixture.Tree.Remove(copy.Key, writer: null);
        _fixture.CatchUp();

        Assert.Equal(3, _fixture.Search(_fixture.NewQuery(common))!.Count(static one => one.Distance == 0));
    }

    [Fact]
    public void Writers_are_held_while_they_outrun_the_graph()
    {
        Build(1100);
        _fixture.Add(_fixture.Graph.Thresholds.LagMax);
        _fixture.Graph.TryFollow(_fixture.Tree);
        _fixture.Graph.Step(1);
        _fixture.Add(_fixture.Graph.Thresholds.LagMax + 50);
        _fixture.Graph.TryFollow(_fixture.Tree);
        Assert.True(_fixture.Graph.HoldsWrites);

        _fixture.Graph.Step(100 * GraphWork.Insertion);

        Assert.False(_fixture.Graph.HoldsWrites);
    }

    [Fact]
    public void Saved_graph_fits_a_tree_with_other_keys_and_some_other_vectors()
    {
        Build(3000);
        _fixture.Remove(300);
        var elements = new ElementRange(0, _fixture.Tree.Count).In(_fixture.Tree);
        _fixture.Tree = elements.Aggregate(default(Tree), static (tree, one) => tree.Put([.. one.Key[..3], 1], one.Value, writer: null));
        _fixture.Add(100);

        _fixture.Open();

        Assert.InRange(_fixture.CatchUp(), 100, 800);
        Assert.InRange(_fixture.Recall(), 0.97, 1);
        _fixture.Saved.Expire(now: 0, mayBeNeeded: false);
        _fixture.Saved.Expire(SavedGraphs.UnusedMillisecondsMax, mayBeNeeded: false);
        Assert.Single(_fixture.Files);
    }

    [Fact]
    public void Tree_takes_the_saved_graph_with_the_most_of_its_vectors()
    {
        Build(1100);
        var (name, subset) = Assert.Single(_fixture.Files);
        Grow(2900);
        _fixture.Files[name] = subset;
        for (var key = 3000; key < 3400; key++) _fixture.Tree = _fixture.Tree.Remove(BitConverter.GetBytes(key), writer: null);

        _fixture.Open();

        Assert.InRange(_fixture.CatchUp(), 0, 1000);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5000)]
    [InlineData(-1)]
    public void Damaged_file_is_replaced(int at)
    {
        Build(1200);
        var (name, file) = Assert.Single(_fixture.Files);
        if (at < 0) _fixture.Files[name] = file[..^100];
        else file[at] ^= 1;

        _fixture.Open();

        Assert.InRange(_fixture.CatchUp(), 1200, 1300);
        Assert.NotEqual(name, Assert.Single(_fixture.Files).Key);
    }

    [Fact]
    public void Previous_file_is_used_after_a_crash_during_a_save()
    {
        Build(2500);
        var (previous, intact) = Assert.Single(_fixture.Files);
        Grow(300);
        var (name, file) = Assert.Single(_fixture.Files);
        (_fixture.Files[previous], _fixture.Files[name]) = (intact, file[..(file.Length / 2)]);

        _fixture.Open();

        Assert.InRange(_fixture.CatchUp(), 300, 1000);
        Assert.InRange(_fixture.Recall(), 0.97, 1);
        Assert.Single(_fixture.Files);
    }

    [Fact]
    public void File_that_no_graph_uses_is_deleted_after_a_while()
    {
        Build(1200);
        _fixture.Saved.Release(_fixture.Graph);
        const long Later = SavedGraphs.UnusedMillisecondsMax;

        _fixture.Saved.Expire(now: 0, mayBeNeeded: true);
        _fixture.Saved.Expire(Later, mayBeNeeded: false);
        Assert.Single(_fixture.Files);
        _fixture.Saved.Expire(2 * Later, mayBeNeeded: false);
        Assert.Empty(_fixture.Files);
    }

    [Fact]
    public void Graph_can_be_released_after_reading_the_files_has_failed()
    {
        _fixture.Files["1"] = null!; // Reading it throws, as any read does when the server stops.
        _fixture.Open();
        Assert.Throws<ArgumentNullException>(() => _fixture.Saved.Expire(now: 0, mayBeNeeded: false));

        Assert.Null(Record.Exception(() => _fixture.Saved.Release(_fixture.Graph)));
    }

    [Fact]
    public async Task Queries_are_right_while_another_thread_changes_the_graph()
    {
        Build(2500);
        var versions = new List<Tree>();
        for (var round = 0; round < 150; round++)
        {
            _fixture.Remove(8);
            _fixture.Add(8);
            versions.Add(_fixture.Tree);
        }

        var current = 0;
        var writer = Task.Run(() =>
        {
            for (var i = 0; i < versions.Count; Volatile.Write(ref current, i++))
            {
                _fixture.Graph.TryFollow(versions[i]);
                _fixture.Graph.Step(int.MaxValue);
            }
        });

        var (queries, hits) = (0, 0);
        for (; !writer.IsCompleted || queries < 100; queries++)
        {
            var tree = versions[Volatile.Read(ref current)];
            var wanted = tree.At(queries * 37 % tree.Count);
            var found = _fixture.Search(_fixture.NewQuery(wanted.Value.ToArray()), tree);
            Assert.All(found ?? [], one => Assert.True(tree.Find(one.Key.Span).Value.SequenceEqual(one.Value.Span)));
            hits += found is null || found[0].Distance == 0 ? 1 : 0;
        }

        await writer;
        Assert.InRange(hits, queries * 0.97, queries);
    }

    private void Grow(int count)
    {
        _fixture.Add(count);
        _fixture.CatchUp();
    }

    private void Build(int count)
    {
        _fixture.Add(count);
        _fixture.Open();
        _fixture.CatchUp();
    }
}
