using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>A command for one shard, which is given by its position in a list.</summary>
internal readonly record struct RoutedCommand(int Shard, ReadOnlyMemory<byte>[] Command);

/// <summary>Assigns keys, and the commands that a source has executed, to the shards of a deployment.</summary>
internal sealed class CommandDistributor
{
    private readonly int[] _owners = new int[HashSlot.Count];
    private readonly int _shards;

    /// <param name="slots">The slots of each shard.</param>
    public CommandDistributor(IReadOnlyList<SlotSet> slots)
    {
        _shards = slots.Count;
        for (var shard = 0; shard < slots.Count; shard++)
        {
            foreach (var slot in slots[shard])
                _owners[slot] = shard;
        }
    }

    public int ShardOf(ReadOnlySpan<byte> key) => _shards == 1 ? 0 : _owners[HashSlot.Of(key)];

    /// <summary>Returns the commands that together have the effect that the given one had in a store with all keys.</summary>
    /// <exception cref="IOException">There are no such commands.</exception>
    public IEnumerable<RoutedCommand> Distribute(ReadOnlyMemory<byte>[] command)
    {
        if (_shards == 1)
            return [new RoutedCommand(0, command)];

        var owned = new OwnedArguments();
        Array.ForEach(command, argument => owned.Add(argument.Span));
        var arguments = owned.Arguments;

        // PUBLISH reaches all shards from any, and any shard refuses a malformed command.
        if (OperationTable.Find(arguments) is not { } operation || !operation.Accepts(command.Length))
            return [new RoutedCommand(ShardOf(command.ElementAtOrDefault(1).Span), command)];
        var isForeignScript = operation.Keys.IsIncomplete && !JsonTranslator.IsOwnScript(command);
        if (isForeignScript || (operation.Name == "sort" && operation.CheckInClusterMode(arguments) is not null))
            throw Refuse(command, "may access keys that it does not name");

        var shards = new HashSet<int>();
        foreach (var slot in new RequestSlots(operation.Keys, arguments))
            shards.Add(_owners[slot]);
        if (shards.Count <= 1)
            return (shards.Count == 0 ? Enumerable.Range(0, _shards) : shards).Select(shard => new RoutedCommand(shard, command));

        // A source propagates a conditional MSET only if its condition held for all keys, so it holds for each part.
        return operation.Name is "del" or "unlink" or "mset" or "msetnx" or "msetex"
            ? Split(command, operation.Keys, operation.Keys.LastIn(arguments))
            : throw Refuse(command, "combines keys of different shards");
    }

    private static IOException Refuse(ReadOnlyMemory<byte>[] command, string reason) => new(
        $"The command {string.Join(' ', command.Take(3).Select(static argument => Arg.Quote(argument.Span)))} {reason}, so it cannot be "
        + "applied to a deployment with several shards. Import a snapshot of the source instead, or import before you add shards.");

    /// <param name="last">The index of the last key.</param>
    private IEnumerable<RoutedCommand> Split(ReadOnlyMemory<byte>[] command, KeySpec keys, int last)
    {
        var end = Math.Min(last + keys.Step, command.Length);
        foreach (var group in command[keys.First..end].Chunk(keys.Step).GroupBy(entry => ShardOf(entry[0].Span)))
        {
            ReadOnlyMemory<byte>[] part = [.. command[..keys.First], .. group.SelectMany(static entry => entry), .. command[end..]];
            if (keys.CountAt > 0)
                part[keys.CountAt] = Arg.Of(group.Count());
            yield return new RoutedCommand(group.Key, part);
        }
    }
}
