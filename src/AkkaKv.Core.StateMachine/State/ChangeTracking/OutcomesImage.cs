using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>An immutable copy of <see cref="Outcomes"/>. <see cref="SnapshotFormat"/> describes its encoding.</summary>
/// <param name="First">The first entry whose outcomes are known.</param>
/// <param name="Last">The last command that changed anything.</param>
/// <param name="Epochs">The first entry of each epoch.</param>
/// <param name="NoOps">The commands that changed nothing, in log order.</param>
internal sealed record OutcomesImage(
    LogIndex First, CommandPosition Last, IReadOnlyList<LogPosition> Epochs, IReadOnlyList<NoOpCommands> NoOps)
{
    private const int HeaderBytes = 8 + 8 + 4 + 4;
    private const int EpochBytes = 8 + 8 + 1 + 8;
    private const int RangeBytes = 4 + 4;

    /// <summary>Returns the outcomes of a log about which nothing is known up to an entry.</summary>
    public static OutcomesImage After(LogPosition position) =>
        new(position.Index.Next, CommandPosition.EndOf(position.Index), [position], []);

    public void WriteTo(IBufferWriter<byte> output)
    {
        var header = output.GetSpan(HeaderBytes);
        BinaryPrimitives.WriteInt64LittleEndian(header, First.Value);
        BinaryPrimitives.WriteInt64LittleEndian(header[8..], Last.Index.Value);
        BinaryPrimitives.WriteInt32LittleEndian(header[16..], Last.Number);
        BinaryPrimitives.WriteInt32LittleEndian(header[20..], Epochs.Count);
        output.Advance(HeaderBytes);
        foreach (var (epoch, index) in Epochs)
        {
            var buffer = output.GetSpan(EpochBytes);
            BinaryPrimitives.WriteInt64LittleEndian(buffer, index.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(buffer[8..], epoch.Round);
            buffer[16] = epoch.Ordinal;
            BinaryPrimitives.WriteUInt64LittleEndian(buffer[17..], epoch.Nonce);
            output.Advance(EpochBytes);
        }

        foreach (var (index, ranges) in NoOps)
        {
            var buffer = output.GetSpan(8 + 4);
            BinaryPrimitives.WriteInt64LittleEndian(buffer, index.Value);
            BinaryPrimitives.WriteInt32LittleEndian(buffer[8..], ranges.Length);
            output.Advance(8 + 4);
            foreach (var (begin, end) in ranges)
            {
                buffer = output.GetSpan(RangeBytes);
                BinaryPrimitives.WriteInt32LittleEndian(buffer, begin);
                BinaryPrimitives.WriteInt32LittleEndian(buffer[4..], end);
                output.Advance(RangeBytes);
            }
        }
    }

    /// <summary>Decodes an image. Returns false if the bytes are malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out OutcomesImage? image)
    {
        image = null;
        if (bytes.Length < HeaderBytes) return false;
        var (epochs, noOps) = (new List<LogPosition>(), new List<NoOpCommands>());
        var first = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes));
        var last = new CommandPosition(
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[8..])), BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]));
        var count = BinaryPrimitives.ReadInt32LittleEndian(bytes[20..]);
        bytes = bytes[HeaderBytes..];
        if (count < 0 || count > bytes.Length / EpochBytes) return false;
        for (; count > 0; count--)
        {
            var round = BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]);
            var nonce = BinaryPrimitives.ReadUInt64LittleEndian(bytes[17..]);
            var index = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes));
            epochs.Add(new LogPosition(new Epoch(round, bytes[16], nonce), index));
            bytes = bytes[EpochBytes..];
        }

        while (bytes.Length >= 8 + 4)
        {
            var index = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes));
            var ranges = BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]);
            bytes = bytes[(8 + 4)..];
            if (ranges <= 0 || ranges > bytes.Length / RangeBytes || (noOps.Count > 0 && index <= noOps[^1].Index)) return false;
            noOps.Add(new NoOpCommands(index, new CommandRange[ranges]));
            for (var i = 0; i < ranges; i++, bytes = bytes[RangeBytes..])
            {
                var end = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
                noOps[^1].Ranges[i] = new CommandRange(BinaryPrimitives.ReadInt32LittleEndian(bytes), end);
            }
        }

        image = new OutcomesImage(first, last, epochs, noOps);
        return bytes.IsEmpty;
    }
}
