using AkkaKv.Core.Operations.Scripts;

namespace AkkaKv.Core.Sharding;

/// <summary>The hashes that only a shard has in its script database, beside those of <see cref="ScriptTables"/>.</summary>
internal static class DefinitionTables
{
    /// <summary>
    /// At shard 0: one field with the users of its leader's configuration, unless they restrict nothing. They are the deployment's users
    /// until an ACL command changes them.
    /// </summary>
    public static ReadOnlySpan<byte> Configured => "configured"u8;

    /// <summary>At other shards: the <see cref="DefinitionPart"/>s of a version that is not in effect yet.</summary>
    public static ReadOnlySpan<byte> Offered => "offered"u8;

    /// <summary>At other shards: maps SHA-1s to the sources that SCRIPT LOAD has stored here, until they arrive from shard 0.</summary>
    public static ReadOnlySpan<byte> Unshared => "unshared"u8;
}
