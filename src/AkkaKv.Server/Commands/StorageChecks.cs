using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>The warnings of <c>status</c> and <c>doctor</c> about disks that would fail a restart or transfer, or write too much.</summary>
internal static class StorageChecks
{
    /// <summary>Writes to cold values are reported from this many on, if the values average this size.</summary>
    private const int RewritesMin = 1_000;
    private const int RewrittenValueBytesMin = 64 * 1024;

    public static IEnumerable<Finding> Run(ClusterReport cluster)
    {
        // Any server may be the sender, and it sends its data files with their dead bytes.
        var copyBytes = cluster.Servers.Select(static report => report.Number("data_files_bytes")).DefaultIfEmpty().Max();
        foreach (var report in cluster.Servers)
        {
            if (report.Text("snapshot_damaged") == "1")
            {
                yield return new(
                    Severity.Warning, $"{report.Server}: a file of its snapshot is damaged, and has not been replaced yet",
                    "Do not restart it meanwhile. See \"Scrub\" in docs/troubleshoot.md.");
            }

            if (report.Number("tiering_damaged_values") is > 0 and var damaged)
            {
                yield return new(
                    Severity.Warning, $"{report.Server}: damaged cold values that have not been repaired: {damaged}",
                    "Check its disk. If no other server has the values, set or delete their keys.");
            }

            var (rewrites, rewrittenBytes) = (report.Number("tiering_rewrites"), report.Number("tiering_rewritten_bytes"));
            if (rewrites >= RewritesMin && rewrittenBytes / rewrites >= RewrittenValueBytesMin)
            {
                yield return new(
                    Severity.Warning,
                    $"{report.Server}: {rewrites} writes have changed cold values of {TextFormat.Bytes(rewrittenBytes / rewrites)} on "
                    + "average, each of which was read and written whole",
                    "Trim or split the streams, lists and documents that are appended to, or give the server the memory to keep them.");
            }

            var (free, reserved) = (report.Number("disk_free_bytes"), report.Number("disk_reserve_bytes"));
            if (cluster.Members.Length > 1 && report.Fields.ContainsKey("disk_free_bytes") && free + reserved < copyBytes)
            {
                yield return new(
                    Severity.Warning,
                    $"{report.Server}: its disk has {TextFormat.Bytes(free)} free and {TextFormat.Bytes(reserved)} reserved, "
                    + $"but a snapshot from another server takes up to {TextFormat.Bytes(copyBytes)}",
                    "Remove other programs' files, or enlarge the disk. Otherwise, if the server falls far behind, it can catch up only "
                    + "with an empty data directory.");
            }
        }
    }
}
