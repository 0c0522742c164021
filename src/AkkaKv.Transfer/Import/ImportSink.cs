using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>A key of the source.</summary>
/// <param name="ExpireAt">The expiry time in Unix milliseconds, or <see cref="Item.NoExpiry"/>.</param>
internal readonly record struct SourceKey(int Database, ReadOnlyMemory<byte> Name, long ExpireAt = Item.NoExpiry);

/// <summary>
/// Decodes what a source reads and passes it to the staging area. After the first key that the store cannot hold it stages nothing more,
/// but continues to check, so that one run names all such keys.
/// </summary>
/// <param name="stage">Adds an item to a database of the staging area.</param>
/// <param name="execute">Runs a command in a database of the staging area.</param>
/// <param name="indexProblem">Why the store can have no search indexes; null if it can.</param>
/// <param name="features">The features that all shards of the store have; null for the current ones.</param>
internal sealed class ImportSink(
    Action<int, Item> stage, Action<int, ReadOnlyMemory<byte>[]> execute, ImportWarnings warnings, string? indexProblem = null,
    Features? features = null)
{
    private const int NamedRejectionsMax = 20;

    private readonly List<string> _rejections = [];
    private long _rejected;

    public ImportWarnings Warnings => warnings;

    /// <summary>Translates the commands that follow the source's snapshot, which tells it about the source.</summary>
    public CommandTranslator Translator { get; } =
        new(warnings, new SearchTranslator(warnings, indexProblem, features ?? Features.Current));

    /// <summary>The number of keys that were left out because they had expired.</summary>
    public long Expired { get; private set; }

    /// <summary>Stages a value in its RDB encoding. Returns the decoder's error if the encoding is invalid, or null.</summary>
    /// <param name="now">Keys and hash fields that have expired at this Unix time in milliseconds are left out; 0 keeps them.</param>
    public string? Add(SourceKey key, DumpType encoding, DataType type, ReadOnlySpan<byte> content, long now)
    {
        if (key.ExpireAt <= now)
        {
            Expired++;
            return null;
        }

        if (type is not CollectionType collection)
        {
            if (!DumpedString.TryRead(ref content, out var text, Features.Current) || !text.TryOpen(out var value))
                return DumpedElements.BadFormat;
            if (value.Length > Limits.UploadedValueBytesMax)
                RejectTooLarge(key, type);
            else
                Add(key, new StringItem(key.Name.Span, value, default, key.ExpireAt));
            return null;
        }

        // Old versions of Redis could save an empty collection, and skip it when they load.
        if (content is [0])
            return null;
        var decoded = collection.Decode(encoding, content, DumpLimits.Import, now);
        if (decoded.DroppedProducers)
            warnings.AddDroppedProducers(key.Name.Span);
        if (decoded.Error == Errors.TooLarge)
            RejectTooLarge(key, type);
        else if (decoded.Error is not null)
            return decoded.Error;
        else if (decoded.Elements.IsEmpty && !collection.MayBeEmpty)
            Expired++;
        else
            Add(key, new CollectionItem(key.Name.ToArray(), 0, type.Code, decoded.Elements, decoded.Index, default, key.ExpireAt));
        return null;
    }

    /// <summary>Loads a function library. Every shard of a cluster has its own copy, so a later one replaces an earlier one.</summary>
    public void AddLibrary(ReadOnlyMemory<byte> code) => Execute(0, Arg.Command("FUNCTION", "LOAD", "REPLACE", code));

    /// <summary>Creates a search index with its aliases, or warns that it is left out. Every shard of a cluster has a copy.</summary>
    public void AddIndex(SourceIndex index) => Translator.Search.Translate(index).ForEach(command => Execute(0, command));

    public void Execute(int database, ReadOnlyMemory<byte>[] command)
    {
        if (_rejected == 0)
            execute(database, command);
    }

    /// <param name="reason">Completes a sentence whose subject is the key.</param>
    public void Reject(SourceKey key, string reason) => Reject($"Key {Arg.Quote(key.Name.Span)} in database {key.Database} {reason}.");

    public void Reject(string message)
    {
        if (_rejected++ < NamedRejectionsMax)
            _rejections.Add(message);
    }

    public void RejectTooLarge(SourceKey key, DataType type) =>
        Reject(key, $"is a {type.Noun} that is too large: the limits are 512 MiB for a string or an element, and 1 GB for a collection");

    /// <exception cref="IOException">The source holds data that the store cannot.</exception>
    public void ThrowIfRejected()
    {
        if (_rejected == 0)
            return;
        var more = _rejected > _rejections.Count ? $"\n  ... and {_rejected - _rejections.Count} more." : "";
        throw new IOException($"The source holds data that AkkaKv cannot import:\n  {string.Join("\n  ", _rejections)}{more}");
    }

    private void Add(SourceKey key, Item item)
    {
        var noun = DataTypeTable.Of(item).Noun;
        if (key.Database >= Limits.DatabasesMax)
            Reject(key, $"(a {noun}) is beyond the last database, {Limits.DatabasesMax - 1}");
        else if (key.Name.Length > Limits.KeyBytesMax)
            Reject(key, $"(a {noun}) has a name of {key.Name.Length} bytes; the limit is {Limits.KeyBytesMax}");
        else if (key.Name.Span.SequenceEqual(ChangeLogKey.Name))
            Reject(key, $"(a {noun}) has the name that is reserved for the change stream");
        else if (_rejected == 0)
            stage(key.Database, item);
    }
}
