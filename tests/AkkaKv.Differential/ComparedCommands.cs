namespace AkkaKv.Differential;

/// <summary>Queries a server for its commands.</summary>
internal static class ComparedCommands
{
    private static readonly string[] DataCategories =
        ["string", "bitmap", "hyperloglog", "list", "set", "hash", "sortedset", "geo", "stream", "keyspace"];

    /// <summary>Returns the commands on the data types that AkkaKv supports, named as <see cref="Step.Name"/> names them.</summary>
    public static HashSet<string> DataCommands(Connection server) =>
        [.. DataCategories.SelectMany(category => InCategory(server, category)).Where(IsComparable)];

    public static HashSet<string> InCategory(Connection server, string category) =>
        [.. server.Send("ACL", "CAT", category).Items!.Select(name => name.Text.Replace('|', ' ').ToUpperInvariant())];

    private static bool IsComparable(string name) =>
        name is not ("OBJECT" or "XGROUP" or "XINFO") && !name.EndsWith(" HELP", StringComparison.Ordinal);
}
