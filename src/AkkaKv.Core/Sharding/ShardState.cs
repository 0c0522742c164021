using System.Collections.Immutable;

namespace AkkaKv.Core.Sharding;

/// <summary>What a shard does with a command for a slot.</summary>
internal enum SlotAccess : byte
{
    Served,

    /// <summary>The slot is changing its owner. The command is not executed, and waits.</summary>
    Paused,

    /// <summary>Another shard has the slot. The command is redirected.</summary>
    Elsewhere,
}

/// <summary>The immutable part of the replicated state that makes a store a shard. A store outside a deployment has none.</summary>
/// <param name="Id">The shard's index in the directory.</param>
internal sealed record ShardState(int Id, ShardDirectory Directory)
{
    /// <summary>Increases with each change of the directory that this shard must announce to the others.</summary>
    public long Revision { get; init; }

    public OutgoingMove? Outgoing { get; init; }

    public IncomingMove? Incoming { get; init; }

    /// <summary>The released slots whose keys have not all been deleted. No command sees those keys.</summary>
    public SlotSet Leftover { get; init; } = SlotSet.Empty;

    /// <summary>For each source shard, the number of its last move to this shard. Older moves are refused.</summary>
    public ImmutableSortedDictionary<int, long> LastImports { get; init; } = ImmutableSortedDictionary<int, long>.Empty;

    /// <summary>The last entry with which this shard gained or lost slots.</summary>
    public LogIndex SlotsChangedAt { get; init; }

    /// <summary>Why the last outgoing move was aborted; empty if it was not.</summary>
    public string Problem { get; init; } = "";

    /// <summary>The version of the users, functions and scripts.</summary>
    public DefinitionState Definitions { get; init; } = Id == 0 ? DefinitionState.Initial : default;

    /// <summary>False until a new shard has received the users, functions and scripts of its deployment.</summary>
    public bool HasDefinitions => Definitions.Version > 0;

    public ShardListing Listing => Directory.Shards[Id];

    public SlotSet Owned => Directory.Slots.SlotsOf(Id);

    /// <summary>The owned slots that the plan assigns to other shards.</summary>
    public SlotSet Leaving => Owned.Except(Directory.Plan.Goal.SlotsOf(Id));

    /// <summary>True if the shard has slots to send, and its last move failed with a <see cref="Problem"/>.</summary>
    public bool IsStuck => Problem.Length > 0 && !Leaving.IsEmpty;

    /// <summary>True while slots are paused, see <see cref="SlotAccess.Paused"/>.</summary>
    public bool IsPausing => Outgoing?.Phase == MovePhase.Frozen || Incoming?.IsSealed == true;

    /// <summary>True while the shard holds data of a move.</summary>
    public bool IsMoving => Outgoing is not null || Incoming is not null || !Leftover.IsEmpty;

    public SlotAccess AccessTo(int slot) => Directory.Slots[slot].Shard == Id
        ? Outgoing is { Phase: MovePhase.Frozen } outgoing && outgoing.Slots.Contains(slot) ? SlotAccess.Paused : SlotAccess.Served
        : Incoming is { IsSealed: true } incoming && incoming.Slots.Contains(slot) ? SlotAccess.Paused : SlotAccess.Elsewhere;

    /// <summary>
    /// Returns true if a server redirects a client without checking again. That excludes an incoming slot: its source may have released it
    /// before this server has applied the seal, and a redirect would then go in a circle.
    /// </summary>
    public bool Redirects(int slot) => AccessTo(slot) == SlotAccess.Elsewhere && Incoming?.Slots.Contains(slot) != true;

    public bool IsLeftover(ReadOnlySpan<byte> key) => !Leftover.IsEmpty && Leftover.Contains(HashSlot.Of(key));

    /// <summary>Returns the error that redirects a client to the shard of a slot.</summary>
    public string MovedError(int slot) =>
        FormattableString.Invariant($"MOVED {slot} {Directory.Shards[Directory.Slots[slot].Shard].Primary.ClientAddress}");
}

/// <summary>The phases of a move at its source. The numbers are stored in snapshots.</summary>
internal enum MovePhase : byte
{
    /// <summary>The source serves the slots, and copies their keys.</summary>
    Copying = 0,

    /// <summary>No shard serves the slots. The source sends the last changes.</summary>
    Frozen = 1,

    /// <summary>The slots belong to the target, which has not yet confirmed that.</summary>
    Released = 2,

    /// <summary>The source serves the slots. The target has not yet confirmed that it has dropped its copy.</summary>
    Aborted = 3,
}

/// <summary>A move at its source.</summary>
/// <param name="Number">The index of the entry that began the move.</param>
internal sealed record OutgoingMove(long Number, int Target, SlotSet Slots, MovePhase Phase = MovePhase.Copying)
{
    /// <summary>The timestamp of the entry that released the slots.</summary>
    public long ReleasedAt { get; init; }

    /// <summary>The generation that the slots have at the target, once they are released.</summary>
    public long Generation { get; init; }
}

/// <summary>A move at its target. Its keys are in the staging area.</summary>
/// <param name="Number">See <see cref="OutgoingMove.Number"/>.</param>
/// <param name="IsSealed">True once the copy is complete. The source may then release the slots at any time.</param>
internal sealed record IncomingMove(int Source, long Number, SlotSet Slots, bool IsSealed = false);
