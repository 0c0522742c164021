namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests stream replies through the gateway. The core tests cover the semantics of the commands.</summary>
public sealed class StreamCommandTests : ClientTestBase
{
    /// <summary>The XREAD reply is an array of pairs in RESP2 and a map in RESP3, whether it is read locally or through the log.</summary>
    [Theory]
    [InlineData("2", "[[s, [[1-1, [a, 1]]]]]")]
    [InlineData("3", "[s, [[1-1, [a, 1]]]]")]
    public void Streams_are_written_and_read(string version, string found)
    {
        Client.Do("HELLO", version);
        Client.Run(
            "XADD s 1-1 a 1 => 1-1",
            "XRANGE s - + => [[1-1, [a, 1]]]",
            $"XREAD STREAMS s 0 => {found}",
            $"XREAD STREAMS s t 0 0 => {found}",
            "XREAD BLOCK 1 STREAMS s $ => nil",
            "XGROUP CREATE s streams 0 => OK",
            $"XREADGROUP GROUP streams me STREAMS s > => {found}",
            "XREADGROUP GROUP streams me STREAMS s > => nil",
            "XPENDING s streams => [1, 1-1, 1-1, [[me, 1]]]",
            "XACK s streams 1-1 => 1",
            "XGROUP CREATE s => -ERR wrong number of arguments for 'xgroup|create' command",
            "XGROUP NONE s => -ERR unknown subcommand 'NONE'. Try XGROUP HELP.",
            "XGROUP => -ERR wrong number of arguments for 'xgroup' command",
            "XGROUP|CREATE s g 0 => -ERR unknown command 'XGROUP|CREATE', with args beginning with: 's' 'g' '0' ",
            "COMMAND GETKEYS XREADGROUP GROUP streams me COUNT 5 STREAMS s t > > => [s, t]",
            "COMMAND GETKEYS XGROUP DESTROY s g => [s]",
            "COMMAND INFO xinfo|groups => [[xinfo|groups, 3, [readonly], 2, 2, 1, [@read, @stream, @slow], [], [[flags, [RO, access], "
            + "begin_search, [type, index, spec, [index, 2]], find_keys, [type, range, spec, [lastkey, 0, keystep, 1, limit, 0]]]], []]]",
            "MULTI => OK",
            "XADD s * b 2 => QUEUED",
            "XGROUP NONE => -ERR unknown subcommand 'NONE'. Try XGROUP HELP.",
            "EXEC => -EXECABORT Transaction discarded because of previous errors.");
        Assert.Contains("XGROUP DESTROY key group", Client.Request("XGROUP", "HELP").Items.Select(line => line.Text));
        Assert.Contains("xgroup|create", Client.Request("COMMAND", "LIST").Items.Select(name => name.Text));
        var length = Client.Request("XINFO", "STREAM", "s").Items;
        Assert.Equal("length, 1", $"{length[0]}, {length[1]}");
    }
}
