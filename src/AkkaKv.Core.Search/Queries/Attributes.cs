using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Parses the attributes of a clause: <c>=&gt;{$name: value; ...}</c>.</summary>
internal static class Attributes
{
    public const string DistanceName = "yield_distance_as";

    public static readonly string[] OfText = ["weight", "slop", "inorder", "phonetic"];
    public static readonly string[] OfRange = [DistanceName, "epsilon", "weight"];

    /// <summary>The last three have no effect.</summary>
    public static readonly string[] OfNearest = [DistanceName, "ef_runtime", "hybrid_policy", "batch_size", "shard_k_ratio", "weight"];

    /// <summary>Any vector clause has these too, from feature level 7. The last two have no effect.</summary>
    private static readonly string[] OfVamana = ["search_window_size", "search_buffer_capacity", "use_search_history"];

    private static readonly string[] HistoryModes = ["ON", "OFF", "AUTO"];

    /// <summary>Returns true if attributes are next. The reader is a copy, so nothing is taken.</summary>
    public static bool Follow(QueryReader reader) => reader.TryTake("=>"u8) && reader.Peek() == '{';

    /// <summary>Returns the values by their names in lower case.</summary>
    public static SortedList<string, byte[]> Read(ref QueryReader reader, string[] allowed)
    {
        var attributes = new SortedList<string, byte[]>(StringComparer.Ordinal);
        reader.Expect("=>"u8);
        reader.Expect("{"u8);
        while (reader.Peek() is not ('}' or -1))
        {
            reader.Expect("$"u8);
            var name = ReadName(ref reader, allowed);
            reader.Expect(":"u8);
            attributes[name] = reader.TakeValue().ToArray();
            if (attributes[name].Length == 0) reader.Fail("expected a value");
            if (!reader.TryTake(";"u8)) break;
        }

        reader.Expect("}"u8);
        return attributes;
    }

    /// <summary>Gives a clause its weight and proximity. Returns the problem, or null.</summary>
    /// <param name="node">Null for a clause of stop words.</param>
    public static string? ApplyTo(QueryNode? node, SortedList<string, byte[]> attributes)
    {
        foreach (var (name, value) in attributes)
        {
            var isTrue = Ascii.EqualsIgnoreCase(value, "true"u8) || value is [(byte)'1'];
            var isFlag = isTrue || Ascii.EqualsIgnoreCase(value, "false"u8) || value is [(byte)'0'];
            var number = FloatText.TryParse(value, out var parsed) && double.IsFinite(parsed) ? parsed : double.NaN;
            if (name == "weight" && !(number >= 0)) return "$weight must be a number of at least 0";
            if (name == "slop" && !(number >= -1 && double.IsInteger(number))) return "$slop must be an integer of at least -1";
            if (name is "inorder" or "phonetic" && !isFlag) return $"${name} must be true or false";
            if (name == "phonetic" && isTrue) return "phonetic matching is not supported";

            if (name == "weight") node?.Weight = (node.Weight ?? 1) * number;
            if (node is not AndNode clause) continue;
            if (name == "slop") clause.Proximity = clause.Proximity with { Slop = number < 0 ? null : (int)number };
            if (name == "inorder") clause.Proximity = clause.Proximity with { IsInOrder = isTrue };
        }

        return null;
    }

    /// <summary>Gives a vector clause the options of its search in a graph. Returns the problem, or null.</summary>
    public static string? Tune(VectorDistances? distances, SortedList<string, byte[]> attributes)
    {
        foreach (var (name, value) in attributes)
        {
            var number = FloatText.TryParse(value, out var parsed) && double.IsFinite(parsed) ? parsed : double.NaN;
            var isExact = Ascii.EqualsIgnoreCase(value, "ADHOC_BF"u8);
            if (name is "ef_runtime" or "search_window_size" or "search_buffer_capacity" && !(number >= 1 && double.IsInteger(number)))
                return $"{name.ToUpperInvariant()} must be an integer of at least 1";
            if (name == "use_search_history" && !HistoryModes.Any(mode => Ascii.EqualsIgnoreCase(value, mode)))
                return "USE_SEARCH_HISTORY must be ON, OFF or AUTO";
            if (name == "epsilon" && !(number >= 0)) return "$epsilon must be a number of at least 0";
            if (name == "hybrid_policy" && !isExact && !Ascii.EqualsIgnoreCase(value, "BATCHES"u8))
                return "HYBRID_POLICY must be BATCHES or ADHOC_BF";

            if (name is "ef_runtime" or "search_window_size") distances?.Breadth = (int)number;
            if (name == "epsilon") distances?.Epsilon = number;
            if (name == "hybrid_policy") distances?.IsExact = isExact;
        }

        return null;
    }

    /// <summary>Takes a word that must be one of some names, and returns it in lower case.</summary>
    public static string ReadName(ref QueryReader reader, string[] allowed)
    {
        var start = reader.At;
        var word = reader.TakeWord("the name of an attribute");
        if (reader.Features.HasCorrectedQueries && allowed.Contains(DistanceName)) allowed = [.. allowed, .. OfVamana];
        foreach (var name in allowed)
            if (Ascii.EqualsIgnoreCase(word, name)) return name;
        reader.FailAt(start, $"Invalid attribute {BoundedText.Quote(word)}", $"expected one of {string.Join(", ", allowed)}");
        return "";
    }
}
