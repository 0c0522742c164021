using System.Globalization;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The memory of a store's data, in bytes.</summary>
/// <param name="Max">The limit; 0 for none.</param>
/// <param name="Evicts">Whether the store has an eviction policy.</param>
internal readonly record struct StoreMemory(long Used, long Max, bool Evicts)
{
    /// <summary>The setting that <see cref="Max"/> comes from. With tiering, only the servers know whether the keys fit memory.</summary>
    public string Setting { get; private init; } = "max-memory";

    /// <summary>Reads the reply to INFO memory. A user without permission for it sees no limit.</summary>
    public static StoreMemory Parse(RespValue info)
    {
        var fields = ReplyExtensions.ParseInfo(info.Text);
        var evicts = fields.GetValueOrDefault("maxmemory_policy") is not (null or "noeviction");
        return Number("tiering_active") == 1
            ? new(Number("tiering_data_bytes"), Number("tiering_max_data"), evicts) { Setting = "max-data" }
            : new(Number("used_memory"), Number("maxmemory"), evicts);

        long Number(string name) => long.Parse(fields.GetValueOrDefault(name, "0"), CultureInfo.InvariantCulture);
    }
}
