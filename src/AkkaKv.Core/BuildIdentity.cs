using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core;

/// <summary>Identifies the code that applies the log (rule R25). The version number is too coarse: many builds share one.</summary>
internal static class BuildIdentity
{
    /// <summary>The module ids of the state machine's assemblies, combined. The compiler derives each from the content.</summary>
    public static ulong Current { get; } = IdOf(typeof(Rules)) ^ IdOf(typeof(LuaMachine)) ^ IdOf(typeof(ReplyWriter));

    private static ulong IdOf(Type type) => BitConverter.ToUInt64(type.Module.ModuleVersionId.ToByteArray());
}
