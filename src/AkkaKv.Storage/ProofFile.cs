using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The text file <c>proven</c>, which holds the <see cref="ProvenMembers"/>. It exists once the cluster's servers have changed.
/// <code>
/// ORDINAL ID ADDRESS     (one line for each member)
/// </code>
/// </summary>
internal static class ProofFile
{
    private const int FileBytesMax = 64 * 1024;

    /// <summary>Replaces the file atomically. The caller must hold the directory's lock.</summary>
    /// <exception cref="StorageFailureException">A disk operation failed. The previous file is intact.</exception>
    public static void Write(IFileSystem files, ImmutableArray<RosterMember> members) => files.Replace(
        FileNames.Proof,
        Encoding.UTF8.GetBytes(string.Concat(members.Select(static member => $"{member.Ordinal.Ordinal} {member.Id} {member.Address}\n"))));

    /// <summary>Returns the stored members; null if the file is missing or damaged.</summary>
    public static ImmutableArray<RosterMember>? Read(IFileSystem files)
    {
        if (!files.List().Contains(FileNames.Proof)) return null;
        try
        {
            using var file = files.Open(FileNames.Proof);
            var buffer = new byte[FileBytesMax];
            var lines = Encoding.UTF8.GetString(buffer, 0, file.Read(0, buffer)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            ImmutableArray<RosterMember> members = [.. lines.Select(Parse).OfType<RosterMember>()];
            return members.Length == lines.Length && !members.IsEmpty ? members : null;
        }
        catch (StorageFailureException failure) when (failure.IsUnreadable)
        {
            return null;
        }
    }

    private static RosterMember? Parse(string line) =>
        line.Split(' ', 3) is [var first, var second, var address]
        && byte.TryParse(first, CultureInfo.InvariantCulture, out var ordinal)
        && int.TryParse(second, CultureInfo.InvariantCulture, out var id)
            ? new RosterMember(new ReplicaId(ordinal), id, address)
            : null;
}
