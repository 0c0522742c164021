using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Backups;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ExportTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Failed_export_leaves_no_file_and_an_existing_file_is_kept()
    {
        var (backup, commands) = (_folder.At("backup"), _folder.At("commands"));
        File.WriteAllText(backup, "not a backup at all");
        var export = new Exporter([], BackupLocation.Local(backup), TextWriter.Null);

        Assert.Contains("not a valid backup", Assert.Throws<InvalidBackupException>(() => export.Run(commands)).Message);
        Assert.Equal([backup], Directory.GetFiles(_folder.At("")));

        File.WriteAllText(commands, "earlier");
        Assert.Contains("exists", Assert.Throws<IOException>(() => export.Run(commands)).Message, StringComparison.Ordinal);
        Assert.Equal("earlier", File.ReadAllText(commands));
    }

    [Fact]
    public async Task Backup_of_a_later_release_exits_with_2()
    {
        var sample = SampleBackup.Of(new ClusterId(Guid.NewGuid()));
        var headerEnd = SnapshotFormat.PreambleBytes + SnapshotFormat.BlockHeaderBytes + SnapshotFormat.BlockTrailerBytes
            + BitConverter.ToInt32(sample, SnapshotFormat.PreambleBytes + 1);
        byte[] later = [.. sample[..headerEnd], .. WithChecksum([(byte)SnapshotBlock.Level, 4, 0, 0, 0]), .. WithChecksum([99, 0, 0, 0])];
        await File.WriteAllBytesAsync(_folder.At("backup"), later);

        var exitCode = await ServerCommandLine.RunAsync(["export", _folder.At("commands"), "--from", _folder.At("backup")]);

        Assert.Equal(ExitCode.BadConfiguration, exitCode);

        byte[] WithChecksum(byte[] bytes) => [.. bytes, .. BitConverter.GetBytes(SnapshotFormat.Checksum(headerEnd, bytes))];
    }
}
