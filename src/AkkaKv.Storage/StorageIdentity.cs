using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The human-readable file <c>identity</c>, which records the storage's owner. It is written last when storage is created, so if it exists,
/// the log must exist too. The log is authoritative for the cluster id.
/// </summary>
/// <param name="Server">The server that owns the data.</param>
/// <param name="StoreId">The storage's unique id.</param>
/// <param name="ClusterId">The cluster that the storage has joined; none while it is uninitialized.</param>
internal sealed record StorageIdentity(ReplicaId Server, StoreId StoreId, ClusterId ClusterId)
{
    /// <summary>The format version of the whole directory. Any other version is rejected.</summary>
    private const string FormatLine = "akkakv-store 2";

    private const int FileBytesMax = 1024;

    internal void Write(IFileSystem files) => files.Replace(FileNames.Identity, Encoding.ASCII.GetBytes(Format()));

    /// <exception cref="DamagedDataException">The file is corrupt.</exception>
    /// <exception cref="StorageRefusedException">The format version is unsupported.</exception>
    internal static StorageIdentity Read(IFileSystem files)
    {
        var buffer = new byte[FileBytesMax];
        int length;
        using (var file = files.Open(FileNames.Identity)) length = file.ReadDurable(0, buffer, files.PathOf(FileNames.Identity));

        var text = Encoding.ASCII.GetString(buffer, 0, length);
        var end = text.IndexOf("checksum ", StringComparison.Ordinal);
        if (end < 0 || text != WithChecksum(text[..end])) throw Damage(files);

        var lines = text.Split('\n');
        if (lines[0] != FormatLine)
            throw new StorageRefusedException($"the data in {files.Root} has unsupported format '{lines[0]}' (expected '{FormatLine}')");
        return Parse(lines) ?? throw Damage(files);
    }

    private string Format() => WithChecksum(string.Create(
        CultureInfo.InvariantCulture, $"{FormatLine}\nserver {Server.Ordinal}\nstore {StoreId}\ncluster {ClusterId}\n"));

    private static string WithChecksum(string text) => $"{text}checksum {Crc32C.Compute(Encoding.ASCII.GetBytes(text)):x8}\n";

    private static DamagedDataException Damage(IFileSystem files) =>
        new(files.PathOf(FileNames.Identity), 0, "the identity file is corrupt");

    private static StorageIdentity? Parse(string[] lines) =>
        lines is [_, var server, var storage, var cluster, ..]
        && server.StartsWith("server ", StringComparison.Ordinal)
        && byte.TryParse(server.AsSpan(7), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
        && storage.StartsWith("store ", StringComparison.Ordinal)
        && Guid.TryParseExact(storage.AsSpan(6), "N", out var storageId)
        && cluster.StartsWith("cluster ", StringComparison.Ordinal)
        && Guid.TryParseExact(cluster.AsSpan(8), "N", out var clusterId)
            ? new StorageIdentity(new ReplicaId(ordinal), new StoreId(storageId), new ClusterId(clusterId))
            : null;
}
