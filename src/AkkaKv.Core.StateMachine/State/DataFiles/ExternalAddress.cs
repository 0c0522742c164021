using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>A <see cref="ValueAddress"/> in a key list, as four varints: checkpoint, hash, end and offset.</summary>
/// <param name="End">See <see cref="ValueFile.End"/>.</param>
internal readonly record struct ExternalAddress(DataFileId File, long End, int Offset)
{
    public static bool TryTake(ref ReadOnlySpan<byte> bytes, out ExternalAddress address)
    {
        address = default;
        if (!Varint.TryRead(ref bytes, out var checkpoint) || !Varint.TryRead(ref bytes, out var hash)) return false;
        if (!bytes.TryTakeCount(out var end) || !bytes.TryTakeCount(out var offset)) return false;
        address = new ExternalAddress(new DataFileId(new LogIndex((long)checkpoint), hash), end, offset);
        return offset < end;
    }

    public void WriteTo(IBufferWriter<byte> output)
    {
        foreach (var number in (ReadOnlySpan<long>)[File.Checkpoint.Value, (long)File.Hash, End, Offset]) output.WriteVarint(number);
    }
}
