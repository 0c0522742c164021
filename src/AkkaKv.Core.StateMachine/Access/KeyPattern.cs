namespace AkkaKv.Core.Access;

/// <summary>An ACL key pattern with its permissions, such as <c>~orders:*</c> or <c>%R~orders:*</c>.</summary>
public sealed record KeyPattern(NamePattern Pattern, KeyRights Rights)
{
    /// <summary>Parses a key rule. Returns null if it is malformed.</summary>
    internal static KeyPattern? Parse(string text)
    {
        var (permissions, tilde) = (KeyRights.None, text.IndexOf('~', StringComparison.Ordinal));
        if (tilde == 0) return new(new NamePattern(text[1..]), KeyRights.Both);
        foreach (var flag in text.AsSpan(1, Math.Max(0, tilde - 1)))
        {
            if (flag is 'R' or 'r') permissions |= KeyRights.Read;
            else if (flag is 'W' or 'w') permissions |= KeyRights.Write;
            else return null;
        }

        return permissions == KeyRights.None ? null : new(new NamePattern(text[(tilde + 1)..]), permissions);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        (Rights == KeyRights.Both ? "~" : Rights == KeyRights.Read ? "%R~" : "%W~") + Pattern.Text;
}
