using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.State;

/// <summary>What the smallest heap has left for one command (rule R23). These formulas are part of the replicated state machine.</summary>
/// <param name="CommandBytes">The memory for the command's new data, undo records, temporaries and reply.</param>
/// <param name="EditedStringBytes">The length of a string that it may change in place, which may take a copy of that string.</param>
/// <param name="GrowthBytes">The bytes by which it may grow the data.</param>
/// <param name="StagedCopyBytes">The memory for the copies that turn a long staged record into an item.</param>
internal readonly record struct MemoryAllowance(long CommandBytes, long EditedStringBytes, long GrowthBytes, long StagedCopyBytes)
{
    public static MemoryAllowance Unlimited => new(long.MaxValue, long.MaxValue, long.MaxValue, long.MaxValue);

    /// <param name="dataBytes">The size of the data before the command.</param>
    /// <param name="uploadBytes">The part of it that uploads take.</param>
    /// <param name="largeInputBytes">The length of a large command; null for an ordinary one.</param>
    public static MemoryAllowance For(Operation operation, HeapLimit heap, long dataBytes, long uploadBytes, long? largeInputBytes)
    {
        // The buffers of uploads are what a command holds beside its own memory, and bound each other.
        var bytes = heap.CommandBytesBeside(operation is UploadChunk ? dataBytes - uploadBytes : dataBytes);

        // A removal may also use what its input leaves of the other half of the share.
        if (largeInputBytes is { } inputBytes && operation.OnlyRemoves) bytes += Math.Max(0, bytes - inputBytes);

        // A restore may reach any size that the store of its backup can have had.
        var dataBytesMax = operation.Is(CommandFlags.Staging) ? heap.CeilingBytes : heap.HardBytes;
        var unusedBytes = heap.DataBytes - dataBytes;
        return new MemoryAllowance(
            bytes, Math.Max(bytes, heap.CopiedStringBytes), Math.Max(0, dataBytesMax - dataBytes),
            heap.CopiedStringBytes + Math.Min(unusedBytes, unusedBytes / 2));
    }
}
