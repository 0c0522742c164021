using AkkaKv.Core;
using AkkaKv.Core.Staging;

namespace AkkaKv.Simulation.Shards;

/// <summary>Finds the patches in the stream of a move.</summary>
internal static class PatchReader
{
    /// <summary>Returns the header of each patch record that a chunk completes, if a staging area accepts the chunk next.</summary>
    public static List<ItemHeader> PatchesIn(StagingArea? area, long offset, ReadOnlySpan<byte> chunk)
    {
        var (pending, headers) = (new RecordBuffer(), new List<ItemHeader>());
        if (area?.Offset != offset) return headers;
        foreach (var part in area.Pending.ToArray()) pending.Add(part);
        while (!chunk.IsEmpty && pending.Take(ref chunk, Features.Current, long.MaxValue, out var record) is null)
        {
            if (record is [(byte)RecordKind.Patch, .. var body]) headers.Add(ItemHeader.Read(ref body, Features.Current)!);
        }

        return headers;
    }
}
