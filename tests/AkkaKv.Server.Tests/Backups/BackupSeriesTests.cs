using AkkaKv.Core;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

public sealed class BackupSeriesTests : IDisposable
{
    private static readonly ClusterId Store = new(Guid.NewGuid());

    private readonly MockS3 _s3 = new();
    private readonly TemporaryFolder _folder = new();

    public void Dispose()
    {
        _s3.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pruning_deletes_only_earlier_backups_of_the_same_store(bool isInS3)
    {
        var directory = isInS3 ? _s3.At("daily/") : BackupLocation.Local(_folder.Root + "/");
        var (series, own) = (new BackupSeries(directory), SampleBackup.Of(Store));
        Assert.Contains("holds no backup", Assert.Throws<IOException>(series.FindNewest).Message);
        (string Name, byte[] Content)[] kept =
        [
            (NameOf(1), SampleBackup.Of(new ClusterId(Guid.NewGuid()))), (NameOf(2), new byte[100]), (NameOf(3), []),
            (NameOf(4) + ".copy", own), ("akkakv-yesterday.backup", own), ("monday.backup", own),
            (NameOf(7), own), (NameOf(8), own), (NameOf(9), own),
        ];
        foreach (var (name, content) in kept.Concat([(NameOf(5), own), (NameOf(6), own)]))
        {
            if (isInS3)
                _s3.Objects[$"daily/{name}"] = content;
            else
                File.WriteAllBytes(_folder.At(name), content);
        }

        using var output = new StringWriter();
        series.Prune(Day(8), Store, keep: 2, output);

        Assert.Equal(kept.Select(static file => file.Name).Order(), directory.Storage.List(directory.Path).Order());
        Assert.Matches($"^Kept .*{NameOf(9)}.*\nDeleted .*{NameOf(5)}.\nDeleted .*{NameOf(6)}.\nKept 3 more", $"{output}");
        Assert.Equal(Day(9), series.FindNewest());

        BackupLocation Day(int day) => series.At(new DateTimeOffset(2030, 1, day, 2, 0, 0, TimeSpan.FromHours(1)));
        static string NameOf(int day) => $"akkakv-2030010{day}T010000.000Z.backup";
    }
}
