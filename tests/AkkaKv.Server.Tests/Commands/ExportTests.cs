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

        Assert.Contains("not a valid backup", Assert.Throws<IOException>(() => export.Run(commands)).Message, StringComparison.Ordinal);
        Assert.Equal([backup], Directory.GetFiles(_folder.At("")));

        File.WriteAllText(commands, "earlier");
        Assert.Contains("exists", Assert.Throws<IOException>(() => export.Run(commands)).Message, StringComparison.Ordinal);
        Assert.Equal("earlier", File.ReadAllText(commands));
    }
}
