using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

/// <summary>A change to the text of one element.</summary>
/// <param name="Node">A value in the element.</param>
/// <param name="From">The offset in the page at which the changed range begins.</param>
/// <param name="To">The offset at which it ends.</param>
/// <param name="Text">
/// The value that replaces the range; null to remove the children in it. For an empty range, a container whose children are inserted.
/// </param>
internal readonly record struct JsonSplice(JsonNode Node, int From, int To, byte[]? Text)
{
    /// <summary>Orders splices by element and offset. One that contains another comes first.</summary>
    public static int Compare(JsonSplice left, JsonSplice right) =>
        left.Node.Key.SequenceCompareTo(right.Node.Key) is not 0 and var order ? order : left.From.CompareTo(right.From);

    /// <summary>Writes the new text of an element, which is empty if it is removed. Returns how many splices took effect.</summary>
    /// <param name="splices">The splices of that element, in order.</param>
    public static int Apply(ReadOnlySpan<JsonSplice> splices, JsonBuffer output)
    {
        var element = Page.Read(splices[0].Node.Bytes, splices[0].Node.Element);
        var old = splices[0].Node.Bytes.AsSpan(0, element.End);
        var (copied, applied) = (element.Value, 0);
        foreach (var (_, from, to, text) in splices)
        {
            if (from < copied) continue; // An earlier splice has taken the value that contains this one.
            output.Add(old[copied..from]);
            (copied, applied) = (to, applied + 1);
            if (text is null)
            {
                if (old[to..] is [(byte)',', ..]) copied++;
                else if (output.Written is [.., (byte)',']) output.Truncate(output.Length - 1);
            }
            else if (from == to)
            {
                output.Separate().Add(text.AsSpan(1..^1)).Add(JsonText.IsClosing(old[to]) ? [] : ","u8);
            }
            else
            {
                output.Add(text);
            }
        }

        output.Add(old[copied..]);
        return applied;
    }
}
