using System.Text;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// Builds and writes the report of FT.PROFILE. It is a tree of <see cref="Value"/>s, so that it travels from a shard like a row.
/// </summary>
internal static class ProfileReport
{
    // The only integers. All other numbers are times in milliseconds.
    public const string Matches = "Number of reading operations";
    public const string Estimate = "Estimated number of matches";
    public const string Rows = "Results processed";

    public static Value Text(string text) => Value.Of(Encoding.Latin1.GetBytes(text));

    public static Value Time(double milliseconds) => Value.Of(Math.Round(milliseconds * 1000) / 1000);

    public static Value List(params IEnumerable<Value> items) => Value.Of(ValueKind.List, [.. items]);

    /// <summary>Leaves out the members whose value is missing.</summary>
    public static Value Map(params ReadOnlySpan<(string Name, Value Value)> members)
    {
        var items = new List<Value>();
        foreach (var (name, value) in members)
            if (!value.IsNull) items.AddRange(Text(name), value);
        return Value.Of(ValueKind.Map, [.. items]);
    }

    public static void Write(ReplyWriter reply, Value value)
    {
        switch (value.Kind)
        {
            case ValueKind.Map:
                reply.Map(value.Items.Length / 2);
                for (var i = 0; i < value.Items.Length; i += 2) WriteMember(reply, value.Items[i].Text, value.Items[i + 1]);
                break;
            case ValueKind.List:
                reply.Array(value.Items.Length);
                foreach (var item in value.Items) Write(reply, item);
                break;
            case ValueKind.Text:
                reply.Bulk(value.Text.AsSpan());
                break;
            default:
                reply.Double(value.Number);
                break;
        }
    }

    private static void WriteMember(ReplyWriter reply, ReadOnlySpan<byte> name, Value value)
    {
        reply.Bulk(name);
        if (BoundedText.Name(name) is Matches or Estimate or Rows) reply.Integer((long)value.Number);
        else Write(reply, value);
    }
}
