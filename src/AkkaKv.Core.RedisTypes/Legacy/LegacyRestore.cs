using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.RedisTypes.Keys;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>RESTORE does not know the stream and listpack encodings of Redis 8.8 and Valkey 9; see <see cref="DumpLimits"/>.</summary>
internal sealed class LegacyRestore : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments) =>
        Restore.CheckOptions(arguments) ?? DumpFormat.Check(arguments[3], Features.V2);
}
