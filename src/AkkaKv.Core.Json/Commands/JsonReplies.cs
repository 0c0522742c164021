using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Writes values as RESP's own types instead of as text.</summary>
internal static class JsonReplies
{
    /// <summary>The bytes that RESP adds to a short value, at most.</summary>
    private const int FrameBytes = 16;

    /// <summary>Writes a value as JSON.RESP does. A container is an array that begins with its opening bracket.</summary>
    public static void Value(ReplyWriter reply, JsonTree document, in JsonNode node)
    {
        if (!document.Budget.Allocate(FrameBytes)) return;
        switch (node.Kind)
        {
            case JsonKind.Null:
                reply.Null();
                return;
            case JsonKind.Boolean:
                reply.SimpleString(node.Text);
                return;
            case JsonKind.Number:
                if (document.Budget.Visit(2 * JsonNumber.Cost)) Number(reply, node.Number);
                return;
            case JsonKind.String:
                String(reply, node.Text, document.Budget);
                return;
        }

        var isObject = node.Kind == JsonKind.Object;
        reply.Array(1 + ((int)document.CountOf(node) * (isObject ? 2 : 1)));
        reply.SimpleString(isObject ? "{"u8 : "["u8);
        foreach (var child in document.ChildrenOf(node))
        {
            if (isObject) String(reply, child.Name, document.Budget);
            Value(reply, document, child);
        }
    }

    /// <summary>Writes a number. An integer that RESP cannot hold becomes a double.</summary>
    public static void Number(ReplyWriter reply, JsonNumber number)
    {
        if (number.Integer <= long.MaxValue) reply.Integer((long)number.Integer.Value);
        else reply.Double(number.Real);
    }

    public static void String(ReplyWriter reply, ReadOnlySpan<byte> quoted, WorkBudget budget)
    {
        if (budget.Allocate(FrameBytes + quoted.Length)) reply.Bulk(JsonString.ContentOf(quoted, budget));
    }
}
