using System.Globalization;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The memory of a store's data, in bytes.</summary>
/// <param name="Max">The limit; 0 for none.</param>
/// <param name="Evicts">Whether the store has an eviction policy.</param>
internal readonly record struct StoreMemory(long Used, long Max, bool Evicts)
{
    /// <summary>Reads the reply to INFO memory. A user without permission for it sees no limit.</summary>
    public static StoreMemory Parse(RespValue info)
    {
        var fields = ReplyExtensions.ParseInfo(info.Text);
        return new(Number("used_memory"), Number("maxmemory"), fields.GetValueOrDefault("maxmemory_policy") is not (null or "noeviction"));

        long Number(string name) => long.Parse(fields.GetValueOrDefault(name, "0"), CultureInfo.InvariantCulture);
    }
}
