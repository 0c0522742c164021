namespace AkkaKv.Hosting.Configuration;

/// <summary>One <c>key = value</c> of a file, or one element of a list.</summary>
/// <param name="Path">The full path, such as <c>akkakv.servers[0].host</c>.</param>
/// <param name="Tokens">All tokens from the key to the comma after the value.</param>
/// <param name="Parts">The strings and substitutions of the value, and the spaces between them; without nested objects and lists.</param>
/// <param name="TouchesComment">Whether a comment follows unquoted text without a space between them.</param>
internal sealed record HoconAssignment(string Path, List<HoconToken> Tokens, List<HoconToken> Parts, bool TouchesComment)
{
    public ConfigurationLine Line => (Parts.FirstOrDefault() ?? Tokens[0]).Line;

    /// <summary>Whether the path is one of AkkaKv's own settings, and not one of Akka.NET's.</summary>
    public bool IsSetting => IsWithin(Path, SettingsReader.Section);

    public IEnumerable<HoconToken> Substitutions => Parts.Where(static part => part.Kind == HoconTokenKind.Substitution);

    /// <summary>Returns whether <paramref name="path"/> is <paramref name="parent"/> or lies below it.</summary>
    public static bool IsWithin(string path, string parent) =>
        path.StartsWith(parent, StringComparison.Ordinal) && (path.Length == parent.Length || path[parent.Length] is '.' or '[');
}
