using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Node = System.Text.Json.Nodes.JsonNode;

namespace AkkaKv.Core.Tests.Operations.Json;

/// <summary>Compares random writes with the same changes to the runtime's own document model.</summary>
[Trait("Speed", "Slow")]
public sealed class JsonEditTests
{
    private static readonly JsonSerializerOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Fact]
    public void Random_writes_match_the_model()
    {
        var splitSteps = 0;
        for (var seed = 0; seed < LongRun.Count(60, 5_000); seed++)
        {
            var random = new Random(seed);
            var model = Node.Parse(JsonSamples.Document(random))!;
            var store = new JsonStore(model.ToJsonString());
            for (var step = 0; step < 40 && model.AsObject().Count > 0; step++)
            {
                var (path, places) = Choose(model, random);
                var command = Change(places, random);
                var reply = store.Do(command[0], [path, .. command[1..]]);
                if (model.AsObject().Count == 0) break;

                Assert.True(model.ToJsonString(Compact) == store.Get(), $"seed {seed}, step {step}: {command[0]} {path} gave {reply}");
                store.AssertElementsAreExact();
                splitSteps += store.Elements.Count > 10 ? 1 : 0;
            }
        }

        Assert.True(splitSteps > 500, $"{splitSteps}");
    }

    /// <summary>The same gap is halved again and again, so labels run out and neighbours move.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(500)]
    public void Insertions_at_one_place_keep_the_order(int index)
    {
        var model = Enumerable.Range(0, 1_000).Select(static i => $"\"item {i}\"").Append($"[\"{new string('x', 5_000)}\"]").ToList();
        var store = new JsonStore($"[{string.Join(',', model)}]");
        for (var i = 0; i < 1_500; i++)
        {
            string[] values = i % 3 == 0 ? [$"{i}", "[]"] : [$"{i}"];
            model.InsertRange(index < 0 ? model.Count + index : index, values);
            Assert.Equal($"{model.Count}", store.Do("ARRINSERT", [".", $"{index}", .. values]));
        }

        Assert.Equal($"[{string.Join(',', model)}]", store.Get());
        store.AssertElementsAreExact();
    }

    /// <summary>Returns a path, and the parent and the name or index of each of its matches.</summary>
    private static (string Path, List<(Node Parent, object Key)> Places) Choose(Node root, Random random)
    {
        var all = PlacesIn(root).ToList();
        var (parent, key) = random.Pick(all);
        return random.Next(5) switch
        {
            0 => ("$..a", [.. all.Where(static place => place.Key is "a")]),
            1 => ("$..[1,1]", [.. all.Where(static place => place.Key is 1)]),
            2 => (parent.GetPath() + ".*", [.. all.Where(place => place.Parent == parent)]),
            _ => (parent.GetPath() + (key is int ? $"[{key}]" : $".{key}"), [(parent, key)]),
        };
    }

    private static IEnumerable<(Node Parent, object Key)> PlacesIn(Node? node)
    {
        var keys = node switch
        {
            JsonObject members => members.Select(static member => (object)member.Key),
            JsonArray elements => Enumerable.Range(0, elements.Count).Cast<object>(),
            _ => [],
        };
        return keys.Select(key => (node!, key)).Concat(keys.SelectMany(key => PlacesIn(ValueAt(node!, key))));
    }

    private static Node? ValueAt(Node parent, object key) => key is int index ? parent[index] : parent[(string)key];

    private static void Put(Node parent, object key, Node? value) =>
        _ = key is int index ? parent[index] = value : parent[(string)key] = value;

    /// <summary>Changes the model, and returns the command that does the same, without its path.</summary>
    private static string[] Change(List<(Node Parent, object Key)> places, Random random)
    {
        var text = JsonSamples.Value(random);
        var values = places.ConvertAll(static place => ValueAt(place.Parent, place.Key));
        var arrays = values.OfType<JsonArray>().ToList();
        switch (random.Next(12))
        {
            case 0:
                foreach (var (parent, key) in Enumerable.Reverse(places))
                {
                    if (key is int index) parent.AsArray().RemoveAt(index);
                    else parent.AsObject().Remove((string)key);
                }

                return ["DEL"];
            case 1:
                arrays.ForEach(static array => array.RemoveRange(0, Math.Min(1, array.Count)));
                return ["ARRPOP", "0"];
            case 2:
                arrays.ForEach(static array => array.RemoveRange(Math.Min(3, array.Count), Math.Max(0, array.Count - 3)));
                arrays.ForEach(static array => array.RemoveRange(0, Math.Min(1, array.Count)));
                return ["ARRTRIM", "1", "2"];
            case 3 or 4:
                arrays.ForEach(array => array.Insert(0, Node.Parse(text)));
                return ["ARRINSERT", "0", text];
            case 5 or 6:
                arrays.ForEach(array => array.Add(Node.Parse(text)));
                return ["ARRAPPEND", text];
            case 7 or 8 or 9 when places.Count == 1:
                Put(places[0].Parent, places[0].Key, Merge(values[0]?.DeepClone(), Node.Parse(text)));
                return ["MERGE", text];
            default:
                places.ForEach(place => Put(place.Parent, place.Key, Node.Parse(text)));
                return ["SET", text, "XX"];
        }
    }

    /// <summary>The algorithm of RFC 7396.</summary>
    private static Node? Merge(Node? target, Node? patch)
    {
        if (patch is not JsonObject changes) return patch?.DeepClone();
        var merged = target as JsonObject ?? [];
        foreach (var (name, change) in changes)
        {
            if (change is null) merged.Remove(name);
            else merged[name] = Merge(merged[name]?.DeepClone(), change);
        }

        return merged;
    }
}
