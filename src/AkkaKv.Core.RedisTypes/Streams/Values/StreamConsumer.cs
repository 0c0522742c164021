using System.Buffers.Binary;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>A consumer in a consumer group. Times are in Unix milliseconds.</summary>
/// <param name="Number">The number of the consumer within its group.</param>
/// <param name="Seen">The time of its last attempted read or claim.</param>
/// <param name="Active">The time of its last successful read or claim, or <see cref="Never"/>.</param>
internal readonly record struct StreamConsumer(uint Number, long Seen, long Active)
{
    public const long Never = -1;
    public const int RecordBytes = 2 * sizeof(long);

    public static StreamConsumer Read(uint number, ReadOnlySpan<byte> record) =>
        new(number, BinaryPrimitives.ReadInt64BigEndian(record), BinaryPrimitives.ReadInt64BigEndian(record[sizeof(long)..]));

    public void Write(Span<byte> record)
    {
        BinaryPrimitives.WriteInt64BigEndian(record, Seen);
        BinaryPrimitives.WriteInt64BigEndian(record[sizeof(long)..], Active);
    }
}

/// <summary>A stream entry that was delivered but not yet acknowledged.</summary>
/// <param name="Consumer">The number of the consumer that owns it.</param>
/// <param name="Time">The time of the last delivery, in Unix milliseconds.</param>
/// <param name="Deliveries">The delivery count.</param>
internal readonly record struct PendingEntry(uint Consumer, long Time, long Deliveries)
{
    public const int Bytes = sizeof(uint) + (2 * sizeof(long));

    public static PendingEntry Read(ReadOnlySpan<byte> value) => new(
        BinaryPrimitives.ReadUInt32BigEndian(value),
        BinaryPrimitives.ReadInt64BigEndian(value[sizeof(uint)..]),
        BinaryPrimitives.ReadInt64BigEndian(value[(sizeof(uint) + sizeof(long))..]));

    public void Write(Span<byte> value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(value, Consumer);
        BinaryPrimitives.WriteInt64BigEndian(value[sizeof(uint)..], Time);
        BinaryPrimitives.WriteInt64BigEndian(value[(sizeof(uint) + sizeof(long))..], Deliveries);
    }
}
