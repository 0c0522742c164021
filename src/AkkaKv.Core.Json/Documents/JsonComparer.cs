namespace AkkaKv.Core.Json;

/// <summary>Compares values of a document with each other and with literals.</summary>
internal static class JsonComparer
{
    /// <summary>Returns true for equal values. The order of an object's members does not matter.</summary>
    /// <param name="isStrict">True if an integer never equals a double.</param>
    public static bool AreEqual(this JsonTree document, in JsonNode left, in JsonNode right, bool isStrict)
    {
        if (left.Kind != right.Kind || !document.Budget.Compare(Math.Min(left.Text.Length, right.Text.Length))) return false;
        if (left.Text.SequenceEqual(right.Text)) return true;
        if (left.Kind == JsonKind.Number) return !isStrict && document.Compare(left, right) == 0;
        if (!left.IsContainer || document.CountOf(left) != document.CountOf(right)) return false;

        var elements = document.ChildrenOf(right);
        foreach (var child in document.ChildrenOf(left))
        {
            var other = left.Kind == JsonKind.Object ? document.FindMember(right, child.Name)
                : elements.MoveNext() ? elements.Current
                : null;
            if (other is null || !document.AreEqual(child, other.Value, isStrict)) return false;
        }

        return true;
    }

    /// <summary>Returns the order of two scalars of the same kind; null for other values.</summary>
    public static int? Compare(this JsonTree document, in JsonNode left, in JsonNode right)
    {
        var budget = document.Budget;
        if (left.Kind != right.Kind || left.IsContainer) return null;
        return left.Kind switch
        {
            JsonKind.Number => budget.Visit(JsonNumber.Cost) ? left.Number.CompareTo(right.Number) : null,
            JsonKind.String => JsonString.ContentOf(left.Text, budget).SequenceCompareTo(JsonString.ContentOf(right.Text, budget)),
            _ => left.Text.SequenceCompareTo(right.Text),
        };
    }
}
