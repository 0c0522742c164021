using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>A collection decoded from its RDB encoding. RESTORE and import share the decoders.</summary>
/// <param name="Error">The error reply; null if the encoding is valid and within the limits.</param>
/// <param name="Work">What RESTORE charges to its budget, in list elements.</param>
internal readonly record struct DecodedCollection(string? Error, long Work = 0, Tree Elements = default, ICollectionIndex? Index = null)
{
    /// <summary>True if a stream had records of idempotent producers (XADD IDMP), which are not stored.</summary>
    public bool DroppedProducers { get; init; }
}
