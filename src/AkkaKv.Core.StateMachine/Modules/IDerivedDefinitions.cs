using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Modules;

/// <summary>
/// The replicated side of <see cref="DerivedState"/>: a system table whose fields define what is derived. The state machine takes it
/// through restores (rule R26) and to other shards (rule S6). All results and charges are part of the replicated state machine.
/// </summary>
internal interface IDerivedDefinitions
{
    SystemTable Table { get; }

    /// <summary>The plural name of what is defined, for messages.</summary>
    string Noun { get; }

    /// <summary>Returns true if a value in a snapshot can be decoded.</summary>
    bool IsValid(ReadOnlySpan<byte> value);

    /// <summary>Returns true if a field from a backup or from another shard may be stored at a feature level.</summary>
    bool Accepts(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, Features features);

    /// <summary>Returns a value without what belongs to this store's log.</summary>
    byte[] ToShared(ReadOnlySpan<byte> value);

    /// <summary>Returns true if two values are equal after <see cref="ToShared"/>.</summary>
    bool DefineSame(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other);

    /// <summary>Returns the memory that the fields take beside their table, even in a store without keys.</summary>
    /// <param name="stopAbove">No further field is decoded once the sum exceeds this.</param>
    long DecodedBytesOf(ApplyContext log, Tree table, long stopAbove);

    /// <summary>Follows a flush of database 0.</summary>
    void OnFlushed(ref Execution x);

    /// <summary>Follows a swap of database 0 with another one.</summary>
    void OnSwapped(ref Execution x);

    /// <summary>Applies a <see cref="Staging.RecordKind.Index"/> record to an area. Returns why it is invalid, or null.</summary>
    string? Stage(ref Execution staged, scoped ReadOnlySpan<byte> body);

    /// <summary>Returns the store's own fields together with staged ones.</summary>
    HashValue Merge(HashValue own, HashValue staged);

    /// <summary>Returns the error for a commit that would result in this table; null if there is none.</summary>
    string? CheckMerged(HashValue table);

    /// <summary>Follows the commit of a staging area, and stores the table that results from it.</summary>
    void OnCommitted(ref Execution x, HashValue table);

    /// <summary>Applies its own kinds of parts among those that shard 0 has sent.</summary>
    /// <param name="isComplete">True if the parts list all definitions.</param>
    void Receive(ref Execution x, List<DefinitionPart> parts, bool isComplete);
}

/// <summary>A command that changes the <see cref="IDerivedDefinitions"/>. In a deployment it runs at shard 0.</summary>
internal interface IDefinitionChange
{
    /// <summary>True if it adds something to derive, which every shard must be able to receive.</summary>
    bool Creates { get; }
}
