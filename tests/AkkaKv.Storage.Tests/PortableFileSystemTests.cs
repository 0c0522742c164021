using System.Text;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Tests;

/// <summary>What the storage does with open files, and Windows does not allow by itself.</summary>
public sealed class PortableFileSystemTests : IDisposable
{
    private const string Unique = "0123456789abcdef0123456789abcdef";

    private readonly TemporaryFolder _folder = new();

    private PortableFileSystem Files => field ??= new(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_open_file_is_replaced_and_its_reader_keeps_the_old_content()
    {
        Files.Replace("file", "old"u8);
        using (var reader = Files.Open("file"))
        {
            Files.Replace("file", "new"u8);

            Assert.Equal(("old", "new"), (Read(reader), Read("file")));
            Assert.Equal(["file"], Files.List());
        }

        Assert.Equal([_folder.At("file")], Directory.GetFiles(_folder.Root));
    }

    [Fact]
    public void The_name_of_a_deleted_file_is_free_while_it_is_still_open()
    {
        Files.Replace("file", "old"u8);
        using var reader = Files.Open("file");

        Files.Delete("file");

        Assert.Empty(Files.List());
        Assert.True(Assert.Throws<StorageFailureException>(() => Files.Open("file")).IsMissing);
        Files.Replace("file", "new"u8);
        Assert.Equal(("old", "new"), (Read(reader), Read("file")));
    }

    [Fact]
    public void A_failed_replacement_leaves_the_open_file_in_place()
    {
        Files.Replace("file", "old"u8);
        using var reader = Files.Open("file");

        Assert.True(Assert.Throws<StorageFailureException>(() => Files.Rename("missing", "file")).IsMissing);

        Assert.Equal("old", Read("file"));
    }

    [Fact]
    public async Task A_file_that_is_being_replaced_can_always_be_opened()
    {
        _folder.Write("file", "content");
        var replacements = Task.Run(() =>
        {
            for (var i = 0; i < 100; i++)
            {
                using var reader = Files.Open("file");
                _folder.Write("next", "content");
                Files.Rename("next", "file");
            }
        });

        do Assert.Equal("content", Read("file"));
        while (!replacements.IsCompleted);
        await replacements;
    }

    [Fact]
    public void Taking_the_lock_repairs_what_a_killed_process_has_left()
    {
        _folder.Write($"interrupted.log.{Unique}.replaced", "old");
        _folder.Write($"complete.{Unique}.replaced", "old");
        _folder.Write("complete", "new");
        _folder.Write($"gone.{Unique}.deleted", "old");
        _folder.Write("foreign.deleted", "");

        using var directoryLock = Files.Lock("lock");

        Assert.Equal(
            ["complete", "foreign.deleted", "interrupted.log", "lock"], Directory.GetFiles(_folder.Root).Select(Path.GetFileName).Order());
        Assert.Equal(("old", "new"), (Read("interrupted.log"), Read("complete")));
    }

    [Fact]
    public void A_snapshot_replaces_its_namesake_and_is_dropped_while_both_are_being_read()
    {
        using (var storage = ReplicaStorage.Open(Files, Records.Options))
        {
            storage.WriteAll([Records.Join(), Records.Promise(2), .. Records.Appends(1, 1, 100)]);
            storage.TakeSnapshot(50);
            using var first = storage.Snapshots.Open(Records.At(1, 50));
            storage.WriteSnapshot(Records.At(1, 50), 100_000);
            using var second = storage.Snapshots.Open(Records.At(1, 50));
            storage.TakeSnapshot(70);
            storage.TakeSnapshot(90);

            Assert.All([first, second], static reader => Assert.Equal(1, reader.Read(reader.Length - 1, new byte[1])));
        }

        using var again = ReplicaStorage.Open(Files, Records.Options);
        Assert.Equal(10, again.Entries.Count());
    }

    private static string Read(IFile file)
    {
        var bytes = new byte[file.Length];
        return Encoding.ASCII.GetString(bytes, 0, file.Read(0, bytes));
    }

    private string Read(string name)
    {
        using var file = Files.Open(name);
        return Read(file);
    }
}
