using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.State;

/// <summary>
/// The version and expiry of a key that has got another expiry since its data file was written. They replace those in the file, so that the
/// value need not be written again. The default overrides nothing.
/// </summary>
/// <remarks>
/// A manifest has those of one file in one block, as varints: (items since the previous one, version, expiry or 0 for none)...
/// </remarks>
internal readonly record struct ExpiryOverride(LogIndex Version, long ExpireAt)
{
    public const int MemoryBytes = 2 * sizeof(long);

    /// <summary>The usual size in a manifest.</summary>
    public const int EncodedBytes = 12;

    public bool IsSet => Version != LogIndex.Zero;

    /// <summary>Returns the block for the live items of a file; empty if none of them has an override.</summary>
    public static ReadOnlyMemory<byte> Encode(DataFile file)
    {
        if (file.Overrides.Length == 0) return default;
        var (output, next) = (new ArrayBufferWriter<byte>(), 0);
        for (var entry = 0; entry < file.Overrides.Length; entry++)
        {
            if (file.Overrides[entry] is not { IsSet: true } found || !file.IsLive(entry)) continue;
            output.WriteVarint(entry - next);
            output.WriteVarint(found.Version.Value);
            output.WriteVarint(found.ExpireAt == Item.NoExpiry ? 0 : found.ExpireAt);
            next = entry + 1;
        }

        return output.WrittenMemory;
    }

    /// <param name="checkpoint">The last entry of the manifest, which no version exceeds.</param>
    public static bool TryDecode(
        ReadOnlySpan<byte> block, DataFile file, LogIndex checkpoint, [NotNullWhen(true)] out ExpiryOverride[]? overrides)
    {
        overrides = new ExpiryOverride[file.Count];
        for (var entry = 0; !block.IsEmpty; entry++)
        {
            if (!block.TryTakeCount(out var gap) || gap >= file.Count - entry) return false;
            if (!Varint.TryRead(ref block, out var version) || !Varint.TryRead(ref block, out var expiry)) return false;
            entry += gap;
            if (!file.IsLive(entry) || version == 0 || version > (ulong)checkpoint.Value || expiry >= Item.NoExpiry) return false;
            overrides[entry] = new ExpiryOverride(new LogIndex((long)version), expiry == 0 ? Item.NoExpiry : (long)expiry);
        }

        return true;
    }

    /// <summary>Returns a key's outline with this version and expiry.</summary>
    public ItemOutline ApplyTo(in ItemOutline outline) =>
        IsSet ? outline with { Header = outline.Header with { Version = Version, ExpireAt = ExpireAt } } : outline;
}
