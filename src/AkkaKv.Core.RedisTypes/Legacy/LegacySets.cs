using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.SortedSets;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>SRANDMEMBER, HRANDFIELD and ZRANDMEMBER also reject large positive counts, and validate their option first.</summary>
internal sealed class LegacyRandomCount : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments)
    {
        var hasOption = corrected.Name != "srandmember" && arguments.Count == 4
            && arguments.Is(3, corrected.Name == "hrandfield" ? "WITHVALUES"u8 : "WITHSCORES"u8);
        return arguments.Count == 2 ? null
            : arguments.Count > 3 && !hasOption ? Errors.Syntax
            : !RespNumber.TryParse(arguments[2], out var count) ? Errors.NotAnInteger
            : count is < -int.MaxValue / 2 or > int.MaxValue / 2 ? Errors.OutOfRange
            : null;
    }
}

/// <summary>SINTERCARD accepts LIMIT only once.</summary>
internal sealed class LegacySInterCard : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments) =>
        RespNumber.TryParse(arguments[1], out var keys) && keys > 0 && keys < arguments.Count - 4
            ? Errors.Syntax
            : corrected.CheckAsCorrected(arguments);
}

/// <summary>ZUNION, ZINTER and their STORE forms do not have AGGREGATE COUNT.</summary>
internal sealed class LegacyAggregate : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments)
    {
        var isStored = corrected is SortedSetAlgebraStoreOperation;
        var options = SortedSetAlgebraOptions.Read(arguments, isStored ? 2 : 1, corrected.Name, SortedSetOperator.Union, isStored);
        return options.MentionsCount ? Errors.Syntax : options.Error;
    }
}
