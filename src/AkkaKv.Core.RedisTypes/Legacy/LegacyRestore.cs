using AkkaKv.Core.Operations.Keys;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>RESTORE does not know the stream and listpack encodings of Redis 8.8 and Valkey 9; see <see cref="DumpLimits"/>.</summary>
internal sealed class LegacyRestore : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments) =>
        Restore.CheckOptions(arguments) ?? DumpFormat.Check(arguments[3], Rules.V2);
}
