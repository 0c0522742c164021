namespace AkkaKv.Differential;

/// <summary>Queries a server for its commands.</summary>
internal static class ComparedCommands
{
    private static readonly string[] DataCategories =
        ["string", "bitmap", "hyperloglog", "list", "set", "hash", "sortedset", "geo", "stream", "keyspace"];

    /// <summary>Returns the commands on the data types that AkkaKv supports, named as <see cref="Step.Name"/> names them.</summary>
    public static HashSet<string> DataCommands(Connection server) =>
        [.. DataCategories.SelectMany(category => InCategory(server, category)).Where(IsComparable)];

    /// <summary>Returns the commands that Redis has in modules, by their groups. Most of their names contain a dot.</summary>
    public static ILookup<string, string> ModuleCommands(Connection server) => CommandDeclarations.GroupsOf(server)
        .Where(static command => command.Key.Contains('.', StringComparison.Ordinal) || command.Value is "module" or "vectorset")
        .ToLookup(static command => command.Value, static command => command.Key.Replace('|', ' ').ToUpperInvariant());

    public static HashSet<string> InCategory(Connection server, string category) =>
        [.. server.Send("ACL", "CAT", category).Items!.Select(name => name.Text.Replace('|', ' ').ToUpperInvariant())];

    /// <summary>Returns false for containers of subcommands, help, settings, and cursors, whose ids each server chooses.</summary>
    public static bool IsComparable(string name) =>
        !Step.IsContainer(name) && name is not ("FT.CURSOR READ" or "FT.CURSOR DEL" or "FT.CURSOR GC" or "FT.CONFIG GET" or "FT.CONFIG SET")
        && !name.EndsWith(" HELP", StringComparison.Ordinal);
}
