using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests downloading a snapshot in chunks with BACKUP.</summary>
public sealed class BackupDownloadTests : GatewayTestBase
{
    [Fact]
    public void Backup_is_a_point_in_time_snapshot_and_a_new_backup_cancels_it()
    {
        var client = Fixture.Connect();
        client.Do("SET", "color", "blue");
        Assert.Equal("1", client.Do("BACKUP", "BEGIN"));
        var first = NextChunk(client, "1");
        client.Do("SET", "later", "1");

        var reader = new SnapshotReader();
        for (var chunk = first; chunk is not null; chunk = NextChunk(client, "1"))
            reader.Append(chunk);
        var state = reader.Complete();
        Assert.Equal("blue", Encoding.ASCII.GetString(state.Find("color"u8)!.Value));
        Assert.Null(state.Find("later"u8));

        Assert.Equal("2", Fixture.Connect().Do("BACKUP", "BEGIN"));
        Assert.StartsWith("-ERR there is no such backup", client.Do("BACKUP", "NEXT", "1"), StringComparison.Ordinal);
    }

    [Fact]
    public void Limit_for_normal_clients_spares_backups_and_the_embedding_application()
    {
        var client = Fixture.Connect();
        client.Run("SETRANGE a 99999 x => 100000");
        Assert.Equal("OK", client.Do("CONFIG", "SET", "client-output-buffer-limit", "normal 20kb 0 0"));
        client.Run("BACKUP BEGIN => 1");

        var bytes = 0;
        while (NextChunk(client, "1") is { } chunk)
            bytes += chunk.Length;
        Assert.InRange(bytes, 100_000, int.MaxValue);
        using var inProcess = new Routing.ProcessorClient(Fixture.Context);
        Assert.Equal(default, inProcess.State.OutputLimit);
    }

    [Fact]
    public void Backup_continues_in_short_chunks_while_other_clients_hold_all_memory()
    {
        var (client, memory, reader) = (Fixture.Connect(), Fixture.Context.ClientMemory, new SnapshotReader());
        client.Run("SETRANGE a 899999 x => 900000", "SETRANGE b 899999 x => 900000", "BACKUP BEGIN => 1");
        memory.ChangeBuffers(0, memory.Limit / 32 * 31);

        while (NextChunk(client, "1") is { } chunk)
        {
            Assert.InRange(chunk.Length, 1, 256 * 1024);
            reader.Append(chunk);
        }

        Assert.Equal(900_000, reader.Complete().Find("b"u8)!.Value.Length);
    }

    [Theory]
    [InlineData(true, "-MISCONF the backup was cancelled: the disk is full")]
    [InlineData(false, "-OOM the backup was cancelled: too much has changed")]
    public void Cancelled_backup_says_whether_the_disk_or_the_memory_is_short(bool isDiskFull, string error)
    {
        var client = Fixture.Connect();
        client.Run("SETRANGE a 1999999 x => 2000000", "SETRANGE b 1999999 x => 2000000", "BACKUP BEGIN => 1");
        NextChunk(client, "1");
        var view = Assert.Single(Fixture.Replica.State.NewReaders);

        if (isDiskFull) view.AbandonForDiskSpace();
        else view.Abandon("too much has changed");

        Assert.StartsWith(error, client.Do("BACKUP", "NEXT", "1"), StringComparison.Ordinal);
    }

    /// <summary>Polls until the next chunk is available. Returns null after the last chunk.</summary>
    private static byte[]? NextChunk(RawClient client, string number)
    {
        RespValue chunk = null!;
        Assert.True(SpinWait.SpinUntil(
            () => (chunk = client.Request("BACKUP", "NEXT", number)).IsNull || chunk.IsError || chunk.Bytes.Length > 0, RawClient.Timeout));
        Assert.False(chunk.IsError, chunk.Text);
        return chunk.IsNull ? null : chunk.Bytes.ToArray();
    }
}
