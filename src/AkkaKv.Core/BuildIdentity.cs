using AkkaKv.Core.Replication;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core;

/// <summary>Identifies the code that applies the log (rule R25). The version number is too coarse: many builds share one.</summary>
internal static class BuildIdentity
{
    /// <summary>
    /// The version ids of the assemblies of the core and of those that it uses, combined. The compiler derives each from the content.
    /// </summary>
    public static ulong Current { get; } = StandardModules.All.Select(static module => module.GetType())
        .Concat([typeof(Replica), typeof(Follower), typeof(Entry), typeof(LuaMachine), typeof(ReplyWriter)])
        .Select(static type => type.Module.ModuleVersionId).Distinct()
        .Aggregate(0UL, static (combined, id) => combined ^ BitConverter.ToUInt64(id.ToByteArray()));
}
