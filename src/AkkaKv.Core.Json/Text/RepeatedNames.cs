using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Keeps one member for each name of an object: as in Redis, the last value at the place of the first.</summary>
internal static class RepeatedNames
{
    /// <summary>The memory of a member in the dictionary, without its name.</summary>
    private const int MemberBytes = 128;

    public static byte[] Remove(byte[] text, WorkBudget budget)
    {
        using var output = new JsonBuffer(budget);
        Write(new JsonTree(default, budget), JsonNode.Of(text), output);
        return output.Written.ToArray();
    }

    private static void Write(JsonTree reader, in JsonNode node, JsonBuffer output)
    {
        if (!node.IsContainer)
        {
            output.Add(node.Text);
            return;
        }

        output.Add(node.Text[..1]);
        if (node.Kind == JsonKind.Array)
        {
            foreach (var element in reader.ChildrenOf(node)) Write(reader, element, output.Separate());
        }
        else
        {
            foreach (var member in MembersOf(reader, node).Values) Write(reader, member, output.Separate().Add(member.Name).Add(':'));
        }

        output.Add(node.Text[^1..]);
    }

    private static OrderedDictionary<string, JsonNode> MembersOf(JsonTree reader, in JsonNode node)
    {
        var members = new OrderedDictionary<string, JsonNode>(StringComparer.Ordinal);
        foreach (var member in reader.ChildrenOf(node))
        {
            if (reader.Budget.Allocate(MemberBytes + (2L * member.Name.Length))) members[BoundedText.KeyOf(member.Name)] = member;
        }

        return members;
    }
}
