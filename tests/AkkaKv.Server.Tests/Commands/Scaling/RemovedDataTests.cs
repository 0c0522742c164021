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
    public void Data_is_deleted_only_if_its_own_server_was_removed(int id, byte ordinal, bool isFinal, bool isDeleted)
    {
        var files = LocalFiles.In(_folder.Root, false);
        new StorageIdentity(new(ordinal), new(Guid.NewGuid()), new(Guid.NewGuid())).Write(files);
        RosterFile.Write(files, isFinal ? Leaving.EnterJoint().LeaveJoint() : Leaving);

        new RemovedData([], TextWriter.Null).Discard(id, _folder.Root);

        Assert.Equal(isDeleted ? [FileNames.Lock] : [FileNames.Identity, FileNames.Lock, FileNames.Roster], files.List());
    }

    [Fact]
    public void Interrupted_deletion_is_completed()
    {
        _folder.Write(FileNames.Discarding, "");
        _folder.Write(FileNames.NextSegment, "entries");

        new RemovedData([], TextWriter.Null).Discard(1, _folder.Root);

        Assert.Equal([FileNames.Lock], Directory.GetFiles(_folder.Root).Select(Path.GetFileName));
    }
}
