using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>The messages about memory limits (rule R23). Releases before 0.4.0 send only the <see cref="MemoryFigures"/>.</summary>
internal static class MemoryCodec
{
    public static WireWriter Write(WireWriter writer, MemoryFigures memory, in ServerLimits limits) => writer
        .Int64(memory.Bytes).Int64(memory.Max).Bool(memory.Evicts)
        .Int64(limits.Max).Int64(limits.WeightedMax).Int64(limits.WeightedMin).Int64(limits.Heap.DataBytes).Int64(limits.Heap.CommandBytes)
        .Int64(limits.DataMax);

    public static StoreMessage.MemoryMeasured ReadMeasured(ref WireReader reader, Epoch epoch)
    {
        var memory = new MemoryFigures(reader.Int64(), reader.Int64(), reader.Bool());
        var limits = reader.IsAtEnd
            ? ServerLimits.None with { Max = memory.Max }
            : new ServerLimits(reader.Int64(), reader.Int64(), reader.Int64(), new(reader.Int64(), reader.Int64()), reader.Int64());
        return limits.IsValid ? new(epoch, memory, limits) : throw new SerializationException("The memory limits are out of range.");
    }

    public static StoreMessage.LimitMemory ReadLimit(ref WireReader reader, Epoch epoch)
    {
        var measured = ReadMeasured(ref reader, epoch);
        return new StoreMessage.LimitMemory(epoch, measured.Memory, measured.Limits, CoversAll: !reader.IsAtEnd && reader.Bool());
    }
}
