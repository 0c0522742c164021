using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using DocumentNode = AkkaKv.Core.Json.JsonNode;
using WorkBudget = AkkaKv.Core.Operations.WorkBudget;
using JsonTree = AkkaKv.Core.Json.JsonTree;

namespace AkkaKv.Server.Http;

/// <summary>
/// Describes one value of a JSON document with a page of its children, for the key browser. No command can do that in bounded time and
/// space, because JSON.OBJKEYS returns all names and JSON.GET whole values. Names and scalars are their compact text as Latin-1, so
/// numbers stay exact.
/// </summary>
internal static class DocumentOutline
{
    private const int ChildrenMax = 100;

    /// <summary>The length in bytes at which names and strings are truncated.</summary>
    private const int TextBytesMax = 4096;

    /// <summary>Returns null if the document has no value at the path.</summary>
    /// <param name="path">The steps from the root: indexes, and names as an outline gives them.</param>
    /// <param name="from">The position of the first child.</param>
    public static JsonObject? Of(Tree elements, JsonArray path, uint from)
    {
        var document = new JsonTree(elements, WorkBudget.Unlimited());
        var node = document.Root;
        foreach (var step in path)
        {
            var found = step!.AsValue().TryGetValue<string>(out var name)
                ? document.FindMember(node, Encoding.Latin1.GetBytes(name))
                : document.FindElement(node, (uint)step);
            if (found is null)
                return null;
            node = found.Value;
        }

        var children = new JsonArray();
        for (var rest = document.ChildrenOf(node, from); children.Count < ChildrenMax && rest.MoveNext();)
            children.Add((JsonNode)Describe(document, rest.Current));
        var outline = Describe(document, node);
        outline["children"] = children;
        return outline;
    }

    private static JsonObject Describe(JsonTree document, in DocumentNode node)
    {
        var description = new JsonObject { ["type"] = node.TypeName };
        if (!node.Prefix.IsEmpty)
            AddText(description, "name", node.Name);
        if (node.IsContainer)
            description["count"] = document.CountOf(node);
        else
            AddText(description, "text", node.Text);
        return description;
    }

    /// <summary>Adds a field. A long text is cut between two characters, and a second field then gives its full length.</summary>
    private static void AddText(JsonObject description, string field, ReadOnlySpan<byte> text)
    {
        if (text.Length > TextBytesMax)
        {
            description[$"{field}Bytes"] = text.Length;
            text = text[..(TextBytesMax + 1)];
            text = text[..text.LastIndexOfAnyExceptInRange((byte)0x80, (byte)0xBF)];
        }

        description[field] = BoundedText.Latin1(text, TextBytesMax);
    }
}
