using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>
/// The released behaviour of a command that level 3 corrects. Log entries below <see cref="FeatureLevel.V3"/> are validated and applied by
/// it, so that every release derives the same state from them. A subclass overrides only the part that differs, and never changes.
/// </summary>
internal abstract class LegacyCommand
{
    /// <summary>Returns the released behaviour of the command with this name, or null if it has not changed.</summary>
    public static LegacyCommand? For(string name) => name switch
    {
        "getrange" or "substr" => new LegacyGetRange(),
        "set" or "put" => new LegacySet(),
        "delex" => new LegacyDelEx(),
        "lcs" => new LegacyLcs(),
        "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" => new LegacyFieldExpiry(),
        "hgetex" => new LegacyHGetEx(),
        "hsetex" => new LegacyHSetEx(),
        "hgetdel" or "hpersist" or "httl" or "hpttl" or "hexpiretime" or "hpexpiretime" => new LegacyFieldList(),
        "srandmember" or "hrandfield" or "zrandmember" => new LegacyRandomCount(),
        "sintercard" => new LegacySInterCard(),
        "zunion" or "zinter" or "zunionstore" or "zinterstore" => new LegacyAggregate(),
        "xreadgroup" => new LegacyXReadGroup(),
        "xautoclaim" => new LegacyXAutoClaim(),
        "object" => new LegacyObject(),
        "restore" => new LegacyRestore(),
        _ => null,
    };

    /// <summary>
    /// False if the corrected command accepts every request that this one accepts, so that validating again is unnecessary.
    /// </summary>
    public virtual bool MayAcceptMore => true;

    /// <summary>Replaces <see cref="Operation.Check"/> of the corrected command.</summary>
    public virtual string? Check(Operation corrected, RequestArguments arguments) => corrected.CheckAsCorrected(arguments);

    /// <summary>Replaces <see cref="Operation.Run"/> of the corrected command.</summary>
    public virtual void Run(Operation corrected, ref Execution x) => corrected.Run(ref x);
}
