using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Server.Commands;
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
    public void Series_lists_the_stores_that_have_a_log(bool isInS3)
    {
        var directory = isInS3 ? _s3.At("daily/") : BackupLocation.Local(_folder.Root + "/");
        var series = new BackupSeries(directory);
        var stores = Enumerable.Range(0, 7).Select(static _ => new ClusterId(Guid.NewGuid())).ToHashSet();
        Assert.Empty(LogArchive.StoresIn(series));

        foreach (var name in stores.Select(static store => $"{store}/1.log").Concat([$"{Store}", "notes/1.log"]))
            directory.Storage.Put(directory.Child($"log/{name}").Path, new byte[1]);

        Assert.Equal(stores, [.. LogArchive.StoresIn(series)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pruning_deletes_only_earlier_backups_of_the_same_store(bool isInS3)
    {
        var directory = isInS3 ? _s3.At("daily/") : BackupLocation.Local(_folder.Root + "/");
        var (series, own) = (new BackupSeries(directory), SampleBackup.Of(Store));
        Assert.Contains("holds no backup", Assert.Throws<IOException>(() => series.FindNewest(Time(9))).Message);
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
        series.Prune(series.At(Time(8)), ContentOf(own), keep: 2, output);

        Assert.Equal(kept.Select(static file => file.Name).Order(), directory.Storage.List(directory.Path).Order());
        Assert.Matches($"^Kept .*{NameOf(9)}.*\nDeleted .*{NameOf(5)}.\nDeleted .*{NameOf(6)}.\nKept 3 more", $"{output}");
        Assert.Equal(series.At(Time(9)), series.FindNewest(Time(9)));
    }

    [Fact]
    public void Backup_without_keys_deletes_nothing()
    {
        var series = SeriesOf(1, 2);

        series.Prune(series.At(Time(2)), ContentOf(SampleBackup.Of(Store, database: Databases.SystemDatabase)), keep: 1, TextWriter.Null);

        Assert.Equal(2, _s3.Objects.Count);
    }

    [Fact]
    public void Unreadable_backup_is_neither_counted_nor_deleted()
    {
        var series = SeriesOf(1, 2, 3, 4);
        _s3.Intercept = static (_, http) =>
            http.Request.RawUrl!.EndsWith(NameOf(3), StringComparison.Ordinal) && MockS3.Refuse(http, 403, "AccessDenied");
        using var output = new StringWriter();

        series.Prune(series.At(Time(4)), ContentOf(SampleBackup.Of(Store)), keep: 2, output);

        Assert.Equal([NameOf(2), NameOf(3), NameOf(4)], _s3.Objects.Keys.Order());
        Assert.Matches($"^Skipped .*{NameOf(3)}.*access denied", $"{output}");
    }

    [Theory]
    [InlineData(503, "SlowDown")]
    [InlineData(403, "AccessDenied")]
    public void Backup_that_was_not_read_back_is_kept(int status, string code)
    {
        _s3.OutageMax = TimeSpan.Zero;
        var (series, backup) = (SeriesOf(1), SampleBackup.Of(Store));
        _s3.Intercept = (kind, http) => kind == "get" && _s3.CountOf("complete") == 1 && MockS3.Refuse(http, status, code);
        Assert.Contains("is kept, but", Assert.Throws<IOException>(() => series.At(Time(2)).Write(backup)).Message);

        Assert.Equal([NameOf(1), NameOf(2)], _s3.Objects.Keys.Order());
        Assert.Equal(backup, _s3.Objects[NameOf(2)]);
    }

    [Fact]
    public void Backup_from_the_future_is_not_taken_for_the_newest()
    {
        var series = SeriesOf(1, 2, 9);

        var refusal = Assert.Throws<IOException>(() => series.FindNewest(Time(3)));

        Assert.Matches($"{NameOf(9)} has a time in the future.*{NameOf(2)}", refusal.Message);
        Assert.Equal(series.At(Time(9)), series.FindNewest(Time(9).AddMinutes(-5)));
    }

    [Fact]
    public void Directory_without_a_slash_is_explained() =>
        Assert.Contains("add a slash", Assert.Throws<IOException>(() => BackupArgument.Parse(_folder.Root)).Message);

    private static DateTimeOffset Time(int day) => new(2030, 1, day, 2, 0, 0, TimeSpan.FromHours(1));

    private static string NameOf(int day) => $"akkakv-2030010{day}T010000.000Z.backup";

    private static BackupContent ContentOf(byte[] backup) =>
        BackupFile.Verify("backup", new MemoryStream(backup), BackupFile.RequireAllSlots);

    private BackupSeries SeriesOf(params int[] days)
    {
        foreach (var day in days)
            _s3.Objects[NameOf(day)] = SampleBackup.Of(Store);
        return new BackupSeries(_s3.At(""));
    }
}
