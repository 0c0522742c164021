using System.Collections.Immutable;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>What a shard does with a command for a slot.</summary>
internal enum SlotAccess : byte
{
    Served,

    /// <summary>The slot is changing its owner, or the shard is suspended. The command is not executed, and waits.</summary>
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

    /// <summary>
    /// Added to a log index to number a listing, a plan or a move (rule S7). It is 0 until the store replaces another, whose numbers it
    /// must then exceed.
    /// </summary>
    public long IndexOffset { get; init; }

    /// <summary>
    /// True while the store serves no slot: it is being prepared to replace another, has been replaced, or has outdated data (rule S7).
    /// </summary>
    public bool IsSuspended { get; init; }

    public OutgoingMove? Outgoing { get; init; }

    public IncomingMove? Incoming { get; init; }

    /// <summary>
    /// By target, the released or aborted move whose outcome that shard has yet to confirm. No other move to it begins until it has. From
    /// feature level 6; below it such a move stays <see cref="Outgoing"/>.
    /// </summary>
    public ImmutableSortedDictionary<int, OutgoingMove> Deferred { get; init; } = ImmutableSortedDictionary<int, OutgoingMove>.Empty;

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

    /// <summary>True for shard 0 until <c>shard replace</c> names a store for it. Until then it has its own users.</summary>
    public bool IsFounder => Id == 0 && IndexOffset == 0;

    public ShardListing Listing => Directory.Shards[Id];

    public SlotSet Owned => Directory.Slots.SlotsOf(Id);

    /// <summary>The slots whose access is <see cref="SlotAccess.Served"/>.</summary>
    public SlotSet Served =>
        IsSuspended ? SlotSet.Empty : Outgoing is { Phase: MovePhase.Frozen } frozen ? Owned.Except(frozen.Slots) : Owned;

    public bool ServesAll => Served.Count == HashSlot.Count;

    /// <summary>The owned slots that the plan assigns to other shards.</summary>
    public SlotSet Leaving => Owned.Except(Directory.Plan.Goal.SlotsOf(Id));

    /// <summary>True if the shard has slots to send, and its last move failed with a <see cref="Problem"/>.</summary>
    public bool IsStuck => Problem.Length > 0 && !Leaving.IsEmpty;

    /// <summary>True while slots are paused, see <see cref="SlotAccess.Paused"/>.</summary>
    public bool IsPausing => IsSuspended || Outgoing?.Phase == MovePhase.Frozen || Incoming?.IsSealed == true;

    /// <summary>True while the shard holds data of a move.</summary>
    public bool IsMoving => Outgoing is not null || Incoming is not null || !Deferred.IsEmpty || !Leftover.IsEmpty;

    public long NumberOf(LogIndex index) => index.Value + IndexOffset;

    public SlotAccess AccessTo(int slot)
    {
        if (Directory.Slots[slot].Shard != Id)
            return Incoming is { IsSealed: true } incoming && incoming.Slots.Contains(slot) ? SlotAccess.Paused : SlotAccess.Elsewhere;
        var isFrozen = Outgoing is { Phase: MovePhase.Frozen } outgoing && outgoing.Slots.Contains(slot);
        return isFrozen || IsSuspended ? SlotAccess.Paused : SlotAccess.Served;
    }

    /// <summary>
    /// Returns true if another shard's directory takes this store for the shard (rule S7). A recovered store has a new cluster id, and
    /// counts only at an address that is listed.
    /// </summary>
    /// <param name="cluster">The id of this store's cluster. After a recovery, its own listing has the old one at first.</param>
    public bool IsRecognizedBy(ShardDirectory other, ClusterId cluster)
    {
        if (other.Shards.ElementAtOrDefault(Id) is not { } listed || listed.Cluster == cluster) return true;
        var (own, leader) = (Listing, Listing.Primary);
        return own.Cluster == cluster && own.Version > listed.Version
            && listed.Servers.Any(server => (server.PeerHost, server.StreamPort) == (leader.PeerHost, leader.StreamPort));
    }

    /// <summary>Returns true if a directory lists a newer store than this one for the shard.</summary>
    /// <param name="cluster">The id of this store's cluster.</param>
    public bool IsReplacedIn(ShardDirectory other, ClusterId cluster) =>
        other.Shards.ElementAtOrDefault(Id) is { } listed && listed.Cluster != cluster && listed.IsNewerThan(Listing);

    /// <summary>
    /// Returns true if a directory shows that a slot of this store has moved on. Only this shard's log can release a slot, so the store
    /// must have been recovered from data that is older than that move.
    /// </summary>
    public bool IsOutdatedBy(ShardDirectory other) => !Owned.Except(Directory.Merge(other).Slots.SlotsOf(Id)).IsEmpty;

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
/// <param name="Number">The <see cref="ShardState.NumberOf"/> the entry that began the move.</param>
internal sealed record OutgoingMove(long Number, int Target, SlotSet Slots, MovePhase Phase = MovePhase.Copying)
{
    /// <summary>The timestamp that the target must reach before it takes the released slots (rule S5).</summary>
    public long ReleasedAt { get; init; }

    /// <summary>The generation that the slots have at the target, once they are released.</summary>
    public long Generation { get; init; }

    public bool IsDecided => Phase is MovePhase.Released or MovePhase.Aborted;
}

/// <summary>A move at its target. Its keys are in the staging area.</summary>
/// <param name="Number">See <see cref="OutgoingMove.Number"/>.</param>
/// <param name="IsSealed">True once the copy is complete. The source may then release the slots at any time.</param>
internal sealed record IncomingMove(int Source, long Number, SlotSet Slots, bool IsSealed = false);
