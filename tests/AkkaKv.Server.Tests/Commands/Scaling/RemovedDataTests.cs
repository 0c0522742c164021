using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Server.Commands.Scaling;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Server.Tests.Commands.Scaling;

public sealed class RemovedDataTests : IDisposable
{
    private static readonly Roster Three = Roster.Configured([(1, "one"), (2, "two"), (3, "three")]);

    /// <summary>Server 3, with the ordinal 2, is being removed, and still votes.</summary>
    private static readonly Roster Leaving = new MembershipChange(0, [new(1, "one", true), new(2, "two", true)]).Begin(Three);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(3, 2, true, true)]
    [InlineData(3, 2, false, false)]
    [InlineData(2, 1, true, false)]
    [InlineData(3, 1, true, false)] // Server 3 was started on the directory of server 2.
    [InlineData(9, 2, true, false)]
    public async Task Data_is_deleted_only_if_its_own_server_was_removed(int id, byte ordinal, bool isFinal, bool isDeleted)
    {
        var files = WriteStorage(ordinal, isFinal);

        await DiscardAsync(id, isClusterRunning: true);

        Assert.Equal(isDeleted ? [FileNames.Lock] : [FileNames.Identity, FileNames.Lock, FileNames.Roster], files.List());
    }

    [Fact]
    public async Task Data_is_kept_while_the_cluster_does_not_run()
    {
        var files = WriteStorage(ordinal: 2, isFinal: true);

        var refusal = await Assert.ThrowsAsync<IOException>(() => DiscardAsync(3, isClusterRunning: false));

        Assert.Contains("may be the last copy", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([FileNames.Identity, FileNames.Lock, FileNames.Roster], files.List());
    }

    [Fact]
    public async Task Interrupted_deletion_is_completed_and_spares_other_files()
    {
        foreach (var name in new[] { FileNames.Discarding, FileNames.NextSegment, FileNames.Spare(1), "monday.backup" })
            _folder.Write(name, "");

        await DiscardAsync(1, isClusterRunning: false);

        Assert.Equal([FileNames.Lock, "monday.backup"], LocalFiles.In(_folder.Root).List());
    }

    private IFileSystem WriteStorage(byte ordinal, bool isFinal)
    {
        var files = LocalFiles.In(_folder.Root);
        new StorageIdentity(new(ordinal), new(Guid.NewGuid()), new(Guid.NewGuid())).Write(files);
        RosterFile.Write(files, isFinal ? Leaving.EnterJoint().LeaveJoint() : Leaving);
        return files;
    }

    private Task DiscardAsync(int id, bool isClusterRunning) =>
        new RemovedData([], TextWriter.Null).DiscardAsync(id, _folder.Root, _ => Task.FromResult(isClusterRunning));
}
