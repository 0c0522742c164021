using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.Hashes;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>The field list ends the command: options are accepted only before it. Most errors have other texts.</summary>
internal class LegacyFieldList : LegacyCommand
{
    public sealed override bool MayAcceptMore => false;

    public override string? Check(Operation corrected, RequestArguments arguments) => CheckFields(arguments, at: 2, step: 1);

    /// <param name="at">The position of FIELDS.</param>
    /// <param name="step">Arguments per field.</param>
    protected static string? CheckFields(RequestArguments arguments, int at, int step) =>
        at + 1 >= arguments.Count || !arguments.Is(at, "FIELDS"u8) ? FieldList.MissingKeyword
        : !RespNumber.TryParse(arguments[at + 1], out var count) || count <= 0 ? "ERR Parameter `numFields` should be greater than 0"
        : count > arguments.Count || arguments.Count - at - 2 != count * step ? FieldList.CountMismatch
        : null;
}

internal sealed class LegacyFieldExpiry : LegacyFieldList
{
    public override string? Check(Operation corrected, RequestArguments arguments)
    {
        var at = arguments.Is(3, "FIELDS"u8) ? 3 : 4;
        return ((FieldExpireOperation)corrected).CheckTime(arguments)
            ?? ExpiryConditions.Read(arguments, 3, at, out _)
            ?? CheckFields(arguments, at, step: 1);
    }
}

internal sealed class LegacyHGetEx : LegacyFieldList
{
    public override string? Check(Operation corrected, RequestArguments arguments) =>
        ExpiryOption.TryRead(arguments, 2, corrected.Name, out _, out var error, isOfField: true)
            ? error ?? CheckFields(arguments, at: 4, step: 1)
            : CheckFields(arguments, at: arguments.Is(2, "PERSIST"u8) ? 3 : 2, step: 1);
}

internal sealed class LegacyHSetEx : LegacyFieldList
{
    public override string? Check(Operation corrected, RequestArguments arguments)
    {
        var at = 2;
        var hasCondition = false;
        var hasExpiry = false;
        while (at < arguments.Count)
        {
            if (arguments.Is(at, "FNX"u8) || arguments.Is(at, "FXX"u8))
            {
                if (hasCondition) return Errors.Syntax;
                (at, hasCondition) = (at + 1, true);
                continue;
            }

            var hasTime = ExpiryOption.TryRead(arguments, at, corrected.Name, out _, out var error, isOfField: true);
            if (!hasTime && !arguments.Is(at, "KEEPTTL"u8)) break;
            if (hasExpiry) return Errors.Syntax;
            if (error is not null) return error;
            (at, hasExpiry) = (at + (hasTime ? 2 : 1), true);
        }

        return CheckFields(arguments, at, step: 2);
    }
}
