using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Applies a merge patch (RFC 7396). It visits only the members that the patch names.</summary>
internal static class JsonMerger
{
    /// <summary>Merges a patch into a value, unless the merge into a value around it has reached it already.</summary>
    public static void Merge(this JsonEditor editor, in JsonNode target, in JsonNode patch)
    {
        if (!editor.TryClaim(target)) return;
        var document = editor.Document;
        if (target.Kind != JsonKind.Object || patch.Kind != JsonKind.Object)
        {
            editor.Replace(target, WithoutNulls(patch, document.Budget));
            return;
        }

        using var added = new JsonBuffer(document.Budget).Add('{');
        foreach (var member in document.ChildrenOf(patch))
        {
            var old = document.FindMember(target, member.Name);
            if (member.Kind == JsonKind.Null)
            {
                if (old is not null && editor.TryClaim(old.Value)) editor.Remove(old.Value);
            }
            else if (old is not null)
            {
                editor.Merge(old.Value, member);
            }
            else
            {
                WriteWithoutNulls(document, member, added.Separate().Add(member.Prefix));
            }
        }

        if (added.Length > 1) editor.Insert(target, index: -1, added.Add('}').Written.ToArray());
    }

    /// <summary>Returns the result of merging a patch into nothing.</summary>
    private static byte[] WithoutNulls(in JsonNode patch, WorkBudget budget)
    {
        using var output = new JsonBuffer(budget);
        WriteWithoutNulls(new JsonTree(default, budget), patch, output);
        return output.Written.ToArray();
    }

    private static void WriteWithoutNulls(JsonTree reader, in JsonNode patch, JsonBuffer output)
    {
        if (patch.Kind != JsonKind.Object)
        {
            output.Add(patch.Text);
            return;
        }

        output.Add('{');
        foreach (var member in reader.ChildrenOf(patch))
        {
            if (member.Kind != JsonKind.Null) WriteWithoutNulls(reader, member, output.Separate().Add(member.Prefix));
        }

        output.Add('}');
    }
}
