using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>The keys that a script declares: fixed ones, and then the index of each tag that its events have.</summary>
internal sealed class ScriptKeys(JournalKeys journal, List<CommandArgument> keys)
{
    private readonly Dictionary<string, int> _positions = [];

    public IReadOnlyList<CommandArgument> All => keys;

    /// <summary>Declares the indexes of an event's tags, and returns the argument that lists their positions in KEYS.</summary>
    public CommandArgument Declare(string[] tags) => tags.Length == 0 ? default(CommandArgument) : string.Join(' ', tags.Select(Declare));

    private int Declare(string tag)
    {
        if (_positions.TryAdd(tag, keys.Count + 1))
            keys.Add(journal.Tag(tag));
        return _positions[tag];
    }
}
