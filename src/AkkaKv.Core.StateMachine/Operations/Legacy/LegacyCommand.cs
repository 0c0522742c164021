using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>
/// The released behaviour of a command that level 3 corrects. Log entries below <see cref="FeatureLevel.V3"/> are validated and applied by
/// it, so that every release derives the same state from them. A subclass overrides only the part that differs, and never changes.
/// </summary>
internal abstract class LegacyCommand
{
    /// <summary>
    /// False if the corrected command accepts every request that this one accepts, so that validating again is unnecessary.
    /// </summary>
    public virtual bool MayAcceptMore => true;

    /// <summary>Replaces <see cref="Operation.Check"/> of the corrected command.</summary>
    public virtual string? Check(Operation corrected, RequestArguments arguments) => corrected.CheckAsCorrected(arguments);

    /// <summary>Replaces <see cref="Operation.Run"/> of the corrected command.</summary>
    public virtual void Run(Operation corrected, ref Execution x) => corrected.Run(ref x);
}
