namespace AkkaKv.Core.State;

/// <summary>
/// The rules that make it safe to reuse the block of a record. Tests switch them off one at a time, to prove that they detect the
/// violation. The product always uses <see cref="Default"/>.
/// </summary>
internal sealed record ReuseRules
{
    public static ReuseRules Default { get; } = new();

    /// <summary>A block stays until the command that retired it has ended.</summary>
    public bool KeepsBlocksForCommand { get; init; } = true;

    /// <summary>A block stays while a rollback may restore it.</summary>
    public bool KeepsBlocksForRollback { get; init; } = true;

    /// <summary>No record changes or is freed under a <see cref="BlockHold"/>.</summary>
    public bool RespectsHolds { get; init; } = true;

    /// <summary>A slab is replaced by a copy before records move out of it under a <see cref="BlockHold"/>.</summary>
    public bool DetachesHeldSlabs { get; init; } = true;

    /// <summary>A view gets a copy of a record before it changes, moves or is freed.</summary>
    public bool CopiesForViews { get; init; } = true;

    /// <summary>A partition counts each record that leaves it, so that a concurrent reader tries again.</summary>
    public bool CountsChanges { get; init; } = true;

    /// <summary>Moving records between entries advances the sequence counter, as an entry does.</summary>
    public bool AnnouncesMoves { get; init; } = true;
}
