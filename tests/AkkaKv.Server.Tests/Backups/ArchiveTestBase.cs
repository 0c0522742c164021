using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>The base class of tests that archive the key <c>value</c> into a series, and recover it.</summary>
public abstract class ArchiveTestBase : ProcessTestBase
{
    private protected const string SmallRetention = "snapshot-after = 1MiB, log-retention = 1MiB";

    private protected string Series => Directory.CreateDirectory(Folder.At("series")).FullName + Path.DirectorySeparatorChar;

    private protected List<string> Segments =>
    [
        .. Directory.GetFiles(Series, "*.log", SearchOption.AllDirectories).Where(static file => !NameOf(file).IsEmpty)
            .Order(StringComparer.Ordinal),
    ];

    private protected List<string> Backups => [.. Directory.GetFiles(Series, "*.backup").Order(StringComparer.Ordinal)];

    /// <summary>Returns a time at which the key has this value.</summary>
    private protected static async Task<string> WriteAsync(ServerUnderTest server, string value)
    {
        await server.ExpectAsync($"SET value {value}", "+OK");
        var time = server.ReadTime();
        await Wait.UntilAsync(() => server.ReadTime() > time);
        return $"{DateTimeOffset.FromUnixTimeMilliseconds(time):O}";
    }

    private protected static long IndexOf(ServerUnderTest server)
    {
        using var client = server.Connect();
        return client.Require("BACKUP", "POSITION").Items[1].Integer;
    }

    /// <summary>Writes until a server with <see cref="SmallRetention"/> has deleted its next entry.</summary>
    private protected static void DisplaceLog(ServerUnderTest server, string key = "ballast")
    {
        var next = IndexOf(server) + 1;
        using var client = server.Connect();
        while (client.Require("BACKUP", "POSITION").Items[5].Integer <= next)
            client.Require("SET", key, new string('x', 500_000));
    }

    private protected static SegmentName NameOf(string file) => SegmentName.TryParse(Path.GetFileName(file))!;

    private protected static string Recover(BackupLocation series, string? until)
    {
        // The stream alone must keep the result of a replay open.
        using var content = Open(series, until);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        byte[] value = [];
        BackupFile.ReadItems("", content, (_, item, _) => value = item.Key.SequenceEqual("value"u8) ? item.Value.ToArray() : value);
        return Encoding.ASCII.GetString(value);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static Stream Open(BackupLocation series, string? until) => ArchiveRecovery.Resolve(series, until, TextWriter.Null).Open();
    }

    private protected string Recover(string? until) => Recover(BackupLocation.Local(Series), until);

    private protected RunningArchiver Follow(ServerUnderTest server, ArchiveOptions? options = null) =>
        Own(new RunningArchiver(server, () => BackupLocation.Local(Series), options));

    private protected async Task ArchiveOnceAsync(ServerUnderTest server)
    {
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
    }
}
