using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Rewrites the commands with which a source changes its search indexes. It remembers the indexes that it has imported, because every shard
/// of a cluster sends the same commands, and because an index that the target would refuse must not fail the import.
/// </summary>
/// <param name="targetProblem">Why the target can have no indexes; null if it can.</param>
/// <param name="features">The features that all shards of the target have.</param>
internal sealed class SearchTranslator(ImportWarnings warnings, string? targetProblem, Features features)
{
    private readonly Dictionary<string, IndexDefinition> _indexes = [];

    /// <summary>Maps the imported aliases to their indexes.</summary>
    private readonly Dictionary<string, string> _aliases = [];
    private bool _hasLeftOut;

    private enum Change
    {
        Create,
        Alter,
        Drop,

        /// <summary>The older command, which deletes the documents unless it is told to keep them.</summary>
        DropWithDocuments,
        SetAlias,
        DeleteAlias,
        Synonyms,
        Dictionary,
        Restore,
    }

    /// <param name="name">The name of a command in upper case.</param>
    public static bool Handles(string name) => ChangeOf(name) is not null;

    /// <summary>Translates a command that it <see cref="Handles"/>.</summary>
    /// <exception cref="IOException">The command is malformed, or deletes documents that cannot be identified.</exception>
    public List<ReadOnlyMemory<byte>[]> Translate(SourceChange change) => (ChangeOf(Arg.Upper(change.Command[0])), change.Command) switch
    {
        (Change.Create, [_, var name, ..]) when change.Database != 0 => LeaveOut(name, "it is not in database 0"),
        (Change.Create, [_, var name, .. var arguments]) => Create(name, arguments),
        (Change.Alter, [_, var name, .. var arguments]) => Alter(Resolve(name), arguments),
        (Change.Drop, [_, var name, .. var options]) => Drop(Resolve(name), options is [var option] && option.Is("DD")),
        (Change.DropWithDocuments, [_, var name, .. var options]) =>
            Drop(Resolve(name), !options.Any(static option => option.Is("KEEPDOCS") || option.Is("_FORCEKEEPDOCS"))),
        (Change.SetAlias, [_, var alias, var name]) => SetAlias(alias, name),
        (Change.DeleteAlias, [_, var alias]) => DeleteAlias(alias),
        (Change.Synonyms, [_, var name, ..]) => Warn($"Index {Arg.Quote(name.Span)} {SavedIndexReader.LosesSynonyms}."),
        (Change.Dictionary, _) => Warn(SavedIndexReader.LosesDictionaries),
        (Change.Restore, _) => Warn("An index that a shard of the source received with a slot migration was skipped."),
        _ => throw new IOException($"The source logged {Arg.Quote(change.Command[0].Span)} with a wrong number of arguments."),
    };

    /// <summary>Returns the commands for an index of the source's snapshot.</summary>
    public List<ReadOnlyMemory<byte>[]> Translate(SourceIndex index)
    {
        if (index.Problem is { } problem)
            return LeaveOut(index.Name, problem);
        var commands = IndexCommands.Create(index.Name, index.Definition).SelectMany(one => Translate(new SourceChange(0, one))).ToList();
        if (index.Caveat is { } caveat && _indexes.ContainsKey(KeyOf(index.Name)))
            warnings.AddAboutIndex($"Index {Arg.Quote(index.Name.Span)} {caveat}.");
        return [.. commands, .. index.Aliases.SelectMany(alias => SetAlias(alias, index.Name))];
    }

    /// <summary>Notes a flush of database 0, which drops all indexes of the target.</summary>
    public void OnFlush()
    {
        _indexes.Clear();
        _aliases.Clear();
    }

    /// <summary>Redis propagates idempotent variants of its commands, and some versions put an underscore before their names.</summary>
    private static Change? ChangeOf(string name) => name.AsSpan().TrimStart('_') switch
    {
        "FT.CREATE" or "FT._CREATEIFNX" => Change.Create,
        "FT.ALTER" or "FT._ALTERIFNX" => Change.Alter,
        "FT.DROPINDEX" or "FT._DROPINDEXIFX" => Change.Drop,
        "FT.DROP" or "FT._DROPIFX" => Change.DropWithDocuments,
        "FT.ALIASADD" or "FT._ALIASADDIFNX" or "FT.ALIASUPDATE" => Change.SetAlias,
        "FT.ALIASDEL" or "FT._ALIASDELIFX" => Change.DeleteAlias,
        "FT.SYNUPDATE" => Change.Synonyms,
        "FT.DICTADD" or "FT.DICTDEL" => Change.Dictionary,
        "FT._RESTOREIFNX" => Change.Restore,
        _ => null,
    };

    private static string KeyOf(ReadOnlyMemory<byte> name) => Encoding.Latin1.GetString(name.Span);

    /// <summary>Parses the arguments of FT.ALTER that follow the name. Returns the error, or null.</summary>
    private string? AddFields(ReadOnlyMemory<byte>[] arguments, ref IndexDefinition definition)
    {
        var reader = new ArgumentReader(new OwnedRequest("FT.ALTER", arguments).Arguments, first: 1);
        reader.TryTake("SKIPINITIALSCAN"u8);
        if (!reader.TryTake("SCHEMA"u8) || !reader.TryTake("ADD"u8))
            return "FT.ALTER lacks SCHEMA ADD";
        definition = SchemaParser.ReadFields(ref reader, WorkBudget.Unlimited(), features, definition);
        return reader.Error ?? DefinitionCommand.Encode(definition, WorkBudget.Unlimited(), out _);
    }

    /// <summary>A source propagates the command only if it had no such index, so a different one of that name is out of date.</summary>
    private List<ReadOnlyMemory<byte>[]> Create(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte>[] arguments)
    {
        var reader = new ArgumentReader(new OwnedRequest("FT.CREATE", arguments).Arguments, first: 1);
        var definition = SchemaParser.ReadDefinition(ref reader, WorkBudget.Unlimited(), features);
        if ((targetProblem ?? reader.Error ?? FindNameProblem(name)) is { } problem)
            return LeaveOut(name, problem);
        if (DefinitionCommand.Encode(definition, WorkBudget.Unlimited(), out var encoded) is { } excess)
            return LeaveOut(name, excess);
        if (_indexes.TryGetValue(KeyOf(name), out var known) && DefinitionCodec.Encode(known).SequenceEqual(encoded))
            return [];
        List<ReadOnlyMemory<byte>[]> removals = [.. Drop(name, deletesDocuments: false), .. DeleteAlias(name)];
        _indexes[KeyOf(name)] = definition;
        return [.. removals, [Arg.Of("FT.CREATE"), name, .. arguments]];
    }

    private List<ReadOnlyMemory<byte>[]> Alter(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte>[] arguments)
    {
        if (!_indexes.TryGetValue(KeyOf(name), out var known))
            return [];
        var added = known with { Fields = [] };
        var altered = known;
        if (AddFields(arguments, ref added) is null && added.Fields.All(field => known.FindField(field.Name) is not null))
            return [];
        if (AddFields(arguments, ref altered) is { } problem)
            return LeaveOut(name, problem);
        _indexes[KeyOf(name)] = altered;
        return [[Arg.Of("FT.ALTER"), name, .. arguments]];
    }

    private List<ReadOnlyMemory<byte>[]> Drop(ReadOnlyMemory<byte> name, bool deletesDocuments)
    {
        var key = KeyOf(name);
        if (!_indexes.Remove(key))
        {
            return deletesDocuments && _hasLeftOut
                ? throw new IOException(
                    $"The source deletes the documents of index {Arg.Quote(name.Span)}, which was left out. Import a later snapshot.")
                : [];
        }

        foreach (var alias in _aliases.Where(pair => pair.Value == key).ToList())
            _aliases.Remove(alias.Key);
        return [deletesDocuments ? Arg.Command("FT.DROPINDEX", name, "DD") : Arg.Command("FT.DROPINDEX", name)];
    }

    private List<ReadOnlyMemory<byte>[]> SetAlias(ReadOnlyMemory<byte> alias, ReadOnlyMemory<byte> name)
    {
        if (!_indexes.ContainsKey(KeyOf(name)))
            return DeleteAlias(alias);
        if ((_indexes.ContainsKey(KeyOf(alias)) ? "an index has that name" : FindNameProblem(alias)) is { } problem)
            return Warn($"Alias {Arg.Quote(alias.Span)} of index {Arg.Quote(name.Span)} was left out: {problem}.");
        _aliases[KeyOf(alias)] = KeyOf(name);
        return [Arg.Command("FT.ALIASUPDATE", alias, name)];
    }

    private List<ReadOnlyMemory<byte>[]> DeleteAlias(ReadOnlyMemory<byte> alias) =>
        _aliases.Remove(KeyOf(alias)) ? [Arg.Command("FT.ALIASDEL", alias)] : [];

    /// <summary>Warns, and drops what has been imported of the index: its queries would have other results than at the source.</summary>
    private List<ReadOnlyMemory<byte>[]> LeaveOut(ReadOnlyMemory<byte> name, string problem)
    {
        _hasLeftOut = true;
        var reason = problem.StartsWith("ERR ", StringComparison.Ordinal) ? problem["ERR ".Length..] : problem;
        warnings.AddAboutIndex($"Index {Arg.Quote(name.Span)} was left out: {reason}. Its documents are imported.");
        return Drop(name, deletesDocuments: false);
    }

    private string? FindNameProblem(ReadOnlyMemory<byte> name) =>
        name.Length > IndexTable.NameBytesMax ? $"its name has more than {IndexTable.NameBytesMax} bytes"
        : _indexes.Count + _aliases.Count < IndexTable.EntriesMax || _indexes.ContainsKey(KeyOf(name)) || _aliases.ContainsKey(KeyOf(name))
            ? null
            : $"a store can have {IndexTable.EntriesMax} indexes and aliases";

    private ReadOnlyMemory<byte> Resolve(ReadOnlyMemory<byte> name) =>
        _aliases.TryGetValue(KeyOf(name), out var index) ? Encoding.Latin1.GetBytes(index) : name;

    private List<ReadOnlyMemory<byte>[]> Warn(string warning)
    {
        warnings.AddAboutIndex(warning);
        return [];
    }
}
