using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Json;

/// <summary>A store with one document under the key <c>k</c>. Arguments and replies are UTF-8.</summary>
internal sealed class JsonStore
{
    public JsonStore(string? document = null)
    {
        if (document is not null) Assert.Equal("OK", Do("SET", "$", document));
    }

    public TestLog Log { get; } = TestLog.AtLevel(FeatureLevel.Current);

    public Tree Elements => ((CollectionItem)Log.State.Find("k"u8)!).Elements;

    /// <summary>Runs a JSON command on the key, as a large command if necessary.</summary>
    public string Do(string command, params string[] arguments)
    {
        string[] request = ["JSON." + command, "k", .. arguments.Select(static argument => TestLog.Text(Encoding.UTF8.GetBytes(argument)))];
        return TestCommands.Validate(request) is { } error
            ? "-" + error
            : Encoding.UTF8.GetString(TestLog.Bytes(Log.RunEvenIfLarge(writer => writer.Add(request))));
    }

    /// <summary>Returns the text at a path, or the error.</summary>
    public string Get(string path = ".") => Do("GET", path) is var reply && reply is ['"', .. var text, '"'] ? text : reply;

    /// <summary>Asserts that every element is valid, and that none is left over or missing from an index.</summary>
    public void AssertElementsAreExact()
    {
        for (var cursor = Elements.First; cursor.IsFound; cursor.MoveNext()) Assert.True(JsonElements.IsValid(cursor.Key, cursor.Value));
        var document = new JsonTree(Elements, WorkBudget.Unlimited());
        Assert.Equal(1 + CountInside(document, document.Root), Elements.Count);
    }

    private static long CountInside(JsonTree document, JsonNode node)
    {
        if (!node.IsSplit) return 0;
        var count = 1L;
        foreach (var child in document.ChildrenOf(node))
        {
            if (node.Kind == JsonKind.Object) Assert.Equal(child, document.FindMember(node, child.Name));
            count += (node.Kind == JsonKind.Object ? 2 : 1) + CountInside(document, child);
        }

        return count;
    }
}
