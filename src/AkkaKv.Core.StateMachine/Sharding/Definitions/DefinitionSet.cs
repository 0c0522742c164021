using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Sharding;

/// <summary>An immutable view of a shard's definitions. It is created in constant time, on the replica's thread.</summary>
internal sealed class DefinitionSet(KeyValueState state)
{
    private readonly UserList? _users = state.Users;
    private readonly Tree _configured = TableOf(state, SystemTables.ConfiguredUsers);
    private readonly Tree _scripts = TableOf(state, SystemTables.LoadedScripts);
    private readonly Tree _libraries = TableOf(state, SystemTables.Libraries);
    private readonly Tree _unshared = TableOf(state, SystemTables.UnsharedScripts);
    private readonly Tree _indexes = TableOf(state, ModuleTable.Definitions.Table);
    private readonly bool _hasLongLimit = !TableOf(state, SystemTables.LongLimit).IsEmpty;

    public DefinitionState State { get; } = state.Shard!.Definitions;

    public long Version => State.Version;

    /// <summary>True once ACL commands have replaced the configured users.</summary>
    public bool HasUsers => _users is not null;

    /// <summary>The value in <see cref="SystemTables.ConfiguredUsers"/>; empty if there is none.</summary>
    public ReadOnlyMemory<byte> ConfiguredUsers => _configured.IsEmpty ? default : _configured.First.ValueMemory;

    public IEnumerable<DefinitionPart> UnsharedScripts => Compare(default, _unshared, DefinitionKind.Script, DefinitionKind.ScriptRemoval);

    /// <summary>Returns the parts that turn an earlier version into this one.</summary>
    /// <param name="earlier">Null for all parts.</param>
    /// <param name="features">The features of the receiving shard.</param>
    public IEnumerable<DefinitionPart> ChangesSince(DefinitionSet? earlier, Features features)
    {
        if (earlier is null || earlier._users != _users || (!HasUsers && !earlier.ConfiguredUsers.Span.SequenceEqual(ConfiguredUsers.Span)))
        {
            yield return new(
                DefinitionKind.Users, default, _users is null ? ConfiguredUsers : UserArgument.EncodeUntrimmed(_users, features));
        }

        if (earlier?._hasLongLimit != _hasLongLimit) yield return new(DefinitionKind.ScriptLimit, default, new byte[_hasLongLimit ? 1 : 0]);
        foreach (var part in Compare(earlier?._libraries ?? default, _libraries, DefinitionKind.Library, DefinitionKind.LibraryRemoval))
            yield return part;
        foreach (var part in Compare(earlier?._scripts ?? default, _scripts, DefinitionKind.Script, DefinitionKind.ScriptRemoval))
            yield return part;

        // A shard below level 6 refuses these parts, and so gets no version that it would hold without its indexes.
        foreach (var part in Compare(earlier?._indexes ?? default, _indexes, DefinitionKind.Index, DefinitionKind.IndexRemoval))
            yield return part.Kind == DefinitionKind.Index ? part with { Value = ModuleTable.Definitions.ToShared(part.Value.Span) } : part;
    }

    private static Tree TableOf(KeyValueState state, SystemTable table) => (state.FindTable(table) as CollectionItem)?.Elements ?? default;

    private static bool IsSame(DefinitionKind kind, ReadOnlySpan<byte> old, ReadOnlySpan<byte> next) =>
        kind == DefinitionKind.Index ? ModuleTable.Definitions.DefineSame(old, next) : old.SequenceEqual(next);

    /// <summary>Walks two tables in their common order. Values that the trees share are equal by address, without being read.</summary>
    private static IEnumerable<DefinitionPart> Compare(Tree before, Tree after, DefinitionKind put, DefinitionKind removal)
    {
        if (before == after) yield break;
        for (var (old, next) = (before.First, after.First); old.IsFound || next.IsFound;)
        {
            var order = !old.IsFound ? 1 : !next.IsFound ? -1 : old.Key.SequenceCompareTo(next.Key);
            if (order < 0) yield return new(removal, old.KeyMemory[NameTree.HashBytes..]);
            else if (order > 0 || !IsSame(put, old.Value, next.Value))
                yield return new(put, next.KeyMemory[NameTree.HashBytes..], next.ValueMemory);
            if (order <= 0) old.MoveNext();
            if (order >= 0) next.MoveNext();
        }
    }
}
