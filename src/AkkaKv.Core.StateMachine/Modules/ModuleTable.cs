using System.Collections.Immutable;
using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Modules;

/// <summary>
/// The modules of this process, which its host registers at the start. They decide what a log means, so the list is fixed by its first use.
/// </summary>
internal static class ModuleTable
{
    private static ImmutableArray<Module> _registered = [];
    private static volatile bool _isFixed;

    /// <exception cref="InvariantException">None is registered. Valid data would then be mistaken for damaged data.</exception>
    public static ImmutableArray<Module> All
    {
        get
        {
            if (_registered.IsEmpty) throw new InvariantException("The host has registered no modules.");
            _isFixed = true;
            return _registered;
        }
    }

    public static IDerivedDefinitions Definitions => field ??= All.Single(static module => module.Definitions is not null).Definitions!;

    /// <summary>Returns the ACL category of a module's command group; null if no module has the group.</summary>
    public static Categories? CategoryOf(string group) => DataTypeTable.FindGroup(group)?.Category
        ?? All.Select(module => module.CategoryOf(group)).FirstOrDefault(static category => category is not null);

    /// <summary>Adds the modules that are not registered yet. A process may have several hosts.</summary>
    public static void Register(ImmutableArray<Module> modules) => ImmutableInterlocked.Update(ref _registered, known =>
    {
        var added = modules.RemoveAll(known.Contains);
        Invariant.Holds(added.IsEmpty || !_isFixed);
        return known.AddRange(added);
    });

    /// <summary>Works without modules too, because the public API can create an empty state in a process without a host.</summary>
    public static DerivedState CreateDerivedState(Databases databases, KeyHash hash) => (_registered.IsEmpty ? [] : All)
        .Select(module => module.CreateDerivedState(databases, hash)).SingleOrDefault(static derived => derived is not null) ?? new();
}
