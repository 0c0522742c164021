using System.Net;
using System.Net.Sockets;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Import;

[Collection(nameof(WithImportTarget))]
public sealed class FollowTests(ImportTarget target) : IDisposable
{
    private readonly MockSource _source = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _source.Dispose();
        _stop.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Changes_are_acknowledged_after_they_are_written_and_expiry_waits_for_the_end(bool isDiskless)
    {
        _source.Offer(Rdb($"{RdbExpiry(1000)}{RdbKey("renewed", "v")}{RdbExpiry(1000)}{RdbKey("expired", "v")}"), isDiskless);
        var following = await FollowAsync();
        Assert.Equal("2", target.Call("EXISTS renewed expired"));

        _source.Propagate("SELECT 0", "PERSIST renewed", "MULTI", "INCR n", "SWAPDB 14 15", "INCR n", "EXEC", "PING", "REPLCONF GETACK *");
        await AcknowledgedAsync(_source);
        Assert.Equal("2", target.Call("GET n"));

        _source.Propagate("SELECT 2", "SET last 1");
        await _stop.CancelAsync();
        await following;
        Assert.Equal("v; nil", target.CallAll("GET renewed; GET expired"));
        Assert.Equal("OK; 1; OK; 0; OK; 0; OK", target.CallAll("SELECT 2; GET last; SELECT 14; DBSIZE; SELECT 15; DBSIZE; SELECT 0"));
    }

    [Fact]
    public async Task Document_that_Valkey_has_emptied_can_be_filled_and_renewed()
    {
        _source.Offer(Rdb(RdbAux("valkey-ver", "9.1.0") + RdbExpiry(1000) + RdbDocument("doc", """{"a":1}""")));
        var following = await FollowAsync();

        _source.Propagate("JSON.DEL doc $.a", "JSON.MSET doc $.b 2 doc $.no.parent 3", "PERSIST doc");
        await _stop.CancelAsync();
        await following;

        Assert.Equal("""{"b":2}""", target.Call("JSON.GET doc"));
    }

    [Fact]
    public async Task Indexes_of_the_snapshot_follow_the_changes_of_the_source()
    {
        object[] index = ["i\0", 0x53, 1, "n\0", 0, 0x2, 0, -1, "HASH\0", 1, "doc:\0", 0, 0, 0, 0, 1.0, 0, 0, 0, 1, "name\0"];
        _source.Offer(Rdb(RdbModuleState("ft_index0", 24, [1, index])));
        var following = await FollowAsync();

        _source.Propagate(
            "HSET doc:1 n 1 t red", "FT._ALTERIFNX name SCHEMA ADD t TAG", "FT._CREATEIFNX shapes SCHEMA g GEOSHAPE",
            "FT._CREATEIFNX brief SCHEMA n NUMERIC", "FT._DROPINDEXIFX brief _FORCEKEEPDOCS", "FT._DROPINDEXIFX shapes _FORCEKEEPDOCS");
        await _stop.CancelAsync();
        await following;

        Assert.Equal("[i]; [1, doc:1]", target.CallAll("FT._LIST; EVAL return(redis.call('FT.SEARCH','name','@t:{red}','NOCONTENT')) 0"));
    }

    [Fact]
    public void Damaged_snapshot_leaves_the_store_unchanged()
    {
        _source.Offer(Rdb(RdbKey("k", "value")).Replace("value", "VALUE", StringComparison.Ordinal));

        Assert.Contains("checksum", target.AssertFails(import => import.Follow(_source.Address(), _stop.Token)));
    }

    [Fact]
    public async Task Link_that_breaks_inside_a_transaction_fails_without_applying_a_part_of_it()
    {
        _source.Offer(Rdb(""));
        var following = await FollowAsync();
        _source.Propagate("SET before 1");
        await AcknowledgedAsync(_source);

        _source.Propagate("MULTI", "SET inside 1");
        _source.Disconnect();

        await Assert.ThrowsAsync<IOException>(() => following);
        Assert.Equal("1; nil", target.CallAll("GET before; GET inside"));
    }

    [Fact]
    public async Task Silent_link_fails_although_the_import_was_asked_to_stop()
    {
        _source.Offer(Rdb(""));
        _source.Advance(100);
        await _stop.CancelAsync();

        var failure = Assert.Throws<IOException>(
            () => target.Importer(TextWriter.Null).Follow(_source.Address(timeoutSeconds: 2), _stop.Token));

        Assert.Contains("sent nothing for 2 s", failure.Message);
    }

    [Fact]
    public async Task All_shards_are_followed_and_a_flush_of_one_does_not_empty_the_others()
    {
        using var other = new MockSource();
        MockSource.FormCluster(_source, other);
        _source.Offer(Rdb(RdbKey("a", "1")));
        other.Offer(Rdb(RdbKey("b", "1")));
        var following = await FollowAsync();

        _source.Propagate("INCR a", "REPLCONF GETACK *");
        other.Propagate("INCRBY b 10", "REPLCONF GETACK *");
        await AcknowledgedAsync(_source);
        await AcknowledgedAsync(other);
        other.Propagate("FLUSHALL");

        Assert.Contains("FLUSHALL", (await Assert.ThrowsAsync<IOException>(() => following)).Message);
        Assert.Equal("[2, 11]", target.Call("MGET a b"));
    }

    [Fact]
    public async Task Command_too_large_for_one_transaction_is_applied_in_parts()
    {
        _source.Offer(Rdb(""));
        var following = await FollowAsync();

        _source.Propagate($"SADD set {string.Join(' ', Enumerable.Range(0, 70_000))}");
        await _stop.CancelAsync();

        await following;
        Assert.Equal("70000", target.Call("SCARD set"));
    }

    /// <summary>A relay stands for a server that fails after receiving a batch, which runs before or after the retry.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batch_whose_reply_is_lost_is_applied_exactly_once(bool isDelayed)
    {
        target.Call("FLUSHALL");
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();
        using var connection = new FailoverConnection(
            [target.Address with { Port = ((IPEndPoint)relay.LocalEndpoint).Port }, target.Address]);
        var writer = new ChangeWriter(connection, new ImportWarnings(TextWriter.Null));
        var writing = Task.Run(() => writer.Write([[new SourceChange(0, Arg.Command("INCR", "n"))]]));

        using var client = await relay.AcceptTcpClientAsync();
        using var server = new TcpClient(target.Address.Host, target.Address.Port);
        var batch = await RelayUntilBatchAsync(client.GetStream(), server.GetStream());
        if (isDelayed)
        {
            client.Close();
            await writing;
        }

        await server.GetStream().WriteAsync(Bytes(batch + Requests("SELECT 0", "INCR relayed")));
        await target.EventuallyAsync(() => target.Call("GET relayed") == "1", "the relayed batch has run");
        client.Close();
        await writing;

        Assert.Equal("1", target.Call("GET n"));
    }

    /// <summary>Relays requests and replies until a transaction arrives, and returns that. No later reply reaches the client.</summary>
    private static async Task<string> RelayUntilBatchAsync(NetworkStream client, NetworkStream server)
    {
        using var stop = new CancellationTokenSource();
        _ = server.CopyToAsync(client, stop.Token);
        for (var buffer = new byte[4096]; ;)
        {
            var request = System.Text.Encoding.Latin1.GetString(buffer, 0, await client.ReadAtLeastAsync(buffer, 1));
            if (request.Contains("EXEC", StringComparison.Ordinal))
            {
                await stop.CancelAsync();
                return request;
            }

            await server.WriteAsync(Bytes(request));
        }
    }

    private async Task<Task> FollowAsync()
    {
        var following = Task.Run(() => target.Importer(TextWriter.Null).Follow(_source.Address(), _stop.Token));
        await await Task.WhenAny(following, AcknowledgedAsync(_source));
        return following;
    }

    private Task AcknowledgedAsync(MockSource source) =>
        target.EventuallyAsync(() => source.Received.Contains($"REPLCONF ACK {source.Offset}"), $"offset {source.Offset} is acknowledged");
}
