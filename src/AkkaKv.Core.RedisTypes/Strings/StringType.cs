using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>The string type, which also holds bitmaps and HyperLogLogs.</summary>
internal sealed class StringType() : DataType(
    ItemType.String, "string", KeyEvents.String,
    ("string", Categories.String), ("bitmap", Categories.Bitmap), ("hyperloglog", Categories.HyperLogLog))
{
    private const int EmbeddedBytesMax = 44;

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings) =>
        RespNumber.TryParse(item.Value, out _) ? "int"u8 : item.Value.Length <= EmbeddedBytesMax ? "embstr"u8 : "raw"u8;

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) => encoding == DumpType.String;

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        writer.WriteType(DumpType.String);
        writer.WriteString(item.Value);
        return RdbVersion.Dump;
    }

    public override void Export(Item item, long now, CommandWriter commands) => commands.Add("SET"u8).Add(item.Key).Add(item.Value);
}
