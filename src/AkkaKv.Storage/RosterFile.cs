using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The file <c>roster</c>: a committed roster, from which a server takes its own and its peers' addresses before it has read its log. It is
/// only a hint, and may lag behind the log. It exists once the cluster's servers have changed.
/// <code>
/// "AKKV-ROS" | CRC-32C of the rest u32, little-endian | roster (RosterCodec)
/// </code>
/// </summary>
internal static class RosterFile
{
    private const int HeaderBytes = 12;
    private const int FileBytesMax = 64 * 1024;

    private static ReadOnlySpan<byte> Magic => "AKKV-ROS"u8;

    /// <summary>Returns whether a directory has the file, which may be damaged.</summary>
    public static bool ExistsIn(string directory) => File.Exists(Path.Combine(directory, FileNames.Roster));

    /// <summary>Replaces the file atomically. The caller must hold the directory's lock.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed. The previous file is intact.</exception>
    public static void Write(IFileSystem files, Roster roster)
    {
        byte[] bytes = [.. Magic, 0, 0, 0, 0, .. RosterCodec.Encode(roster)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(Magic.Length), Crc32C.Compute(bytes.AsSpan(HeaderBytes)));
        files.Replace(FileNames.Roster, bytes);
    }

    /// <summary>Deletes the file of empty storage. The caller must hold the directory's lock.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    public static void Delete(IFileSystem files)
    {
        files.Delete(FileNames.Roster);
        files.SyncDirectory();
    }

    /// <summary>Returns the stored roster; null if the file is missing or damaged.</summary>
    public static Roster? Read(IFileSystem files)
    {
        if (!files.List().Contains(FileNames.Roster)) return null;
        try
        {
            using var file = files.Open(FileNames.Roster);
            var buffer = new byte[FileBytesMax];
            var bytes = buffer.AsSpan(0, file.Read(0, buffer));
            var isIntact = bytes.Length > HeaderBytes && bytes.StartsWith(Magic)
                && BinaryPrimitives.ReadUInt32LittleEndian(bytes[Magic.Length..]) == Crc32C.Compute(bytes[HeaderBytes..]);
            return isIntact ? RosterCodec.Decode(bytes[HeaderBytes..]) : null;
        }
        catch (StorageFailureException failure) when (failure.IsUnreadable)
        {
            return null;
        }
    }
}
