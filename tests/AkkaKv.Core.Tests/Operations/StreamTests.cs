using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Tests the stream commands: the examples in Redis's documentation, and random commands against <see cref="StreamModel"/>.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class StreamTests
{
    private readonly TestLog _log = new();

    [Theory]
    [InlineData("""
        XADD s * name Sara surname OConnor = "1000000-0"
        XADD s * field1 value1 = "1000000-1"
        XADD s 1000000-5 a 1 = "1000000-5"
        XADD s 1000000-* a 2 = "1000000-6"
        XADD s 2000000 a 3 = "2000000-0"
        XADD s 2000000-* a 4 = "2000000-1"
        XADD s 3000000-* a 5 = "3000000-0"
        XADD s * a 6 = "3000000-1"
        XADD s 3000000-1 a 7 = -ERR The ID specified in XADD is equal or smaller than the target stream top item
        XADD s 2999000-* a 7 = -ERR The ID specified in XADD is equal or smaller than the target stream top item
        XLEN s = 8
        XRANGE s - + COUNT 2 = [[1000000-0, [name, Sara, surname, OConnor]], [1000000-1, [field1, value1]]]
        XRANGE s 2000000 2000000 = [[2000000-0, [a, 3]], [2000000-1, [a, 4]]]
        XRANGE s (2000000-0 (3000000-0 = [[2000000-1, [a, 4]]]
        XREVRANGE s + - COUNT 2 = [[3000000-1, [a, 6]], [3000000-0, [a, 5]]]
        XREVRANGE s 1000000-1 1000000-0 = [[1000000-1, [field1, value1]], [1000000-0, [name, Sara, surname, OConnor]]]
        XRANGE s 5000000 + = []
        XRANGE s + - = []
        XRANGE s - + COUNT 0 = nil
        XRANGE none - + COUNT 0 = []
        XRANGE none - + = []
        XLEN none = 0
        TYPE s = stream
        OBJECT ENCODING s = "stream"
        """)]
    [InlineData("""
        XADD s NOMKSTREAM 1 a 1 = nil
        EXISTS s = 0
        XADD s 0-* a 1 = "0-1"
        XADD s NOMKSTREAM 1 a 1 = "1-0"
        XADD s 18446744073709551615-18446744073709551614 a 1 = "18446744073709551615-18446744073709551614"
        XADD s * a 1 = "18446744073709551615-18446744073709551615"
        XADD s * a 1 = -ERR The stream has exhausted the last possible ID, unable to add more items
        XRANGE s 18446744073709551615-18446744073709551615 + = [[18446744073709551615-18446744073709551615, [a, 1]]]
        XREAD STREAMS s 18446744073709551615-18446744073709551615 = nil
        """)]
    [InlineData("""
        XADD s 1 a 1 = "1-0"
        XADD s 2 a 1 = "2-0"
        XADD s 3 a 1 = "3-0"
        XDEL s 2 2 9 = 1
        XLEN s = 2
        XTRIM s MAXLEN 5 = 0
        XADD s MAXLEN 2 4 a 1 = "4-0"
        XRANGE s - + = [[3-0, [a, 1]], [4-0, [a, 1]]]
        XADD s MINID ~ 5 LIMIT 1 5 a 1 = "5-0"
        XLEN s = 2
        XTRIM s MINID 5 = 1
        XTRIM s MAXLEN ~ 0 LIMIT 10 = 1
        EXISTS s = 1
        XLEN s = 0
        XADD s 5 a 1 = -ERR The ID specified in XADD is equal or smaller than the target stream top item
        XTRIM none MAXLEN 0 = 0
        XDEL none 1 = 0
        EXISTS none = 0
        """)]
    [InlineData("""
        XADD s 1 a 1 = "1-0"
        XADD s 2 a 2 = "2-0"
        XADD t 3 a 3 = "3-0"
        XREAD COUNT 1 STREAMS s t none 0 0 0 = [s, [[1-0, [a, 1]]], t, [[3-0, [a, 3]]]]
        XREAD STREAMS s t 1 3-0 = [s, [[2-0, [a, 2]]]]
        XREAD STREAMS s t $ $ = nil
        XREAD STREAMS s + = [s, [[2-0, [a, 2]]]]
        XREAD BLOCK 1 STREAMS s 2 = nil
        XREAD STREAMS none + = nil
        """)]
    [InlineData("""
        XSETID s 5 = -ERR no such key
        XADD s 5 a 1 = "5-0"
        XSETID s 4 = -ERR The ID specified in XSETID is smaller than the target stream top item
        XSETID s 9-1 ENTRIESADDED 0 = -ERR The entries_added specified in XSETID is smaller than the target stream length
        XSETID s 9-1 ENTRIESADDED 7 MAXDELETEDID 8-1 = OK
        XSETID s 8 = -ERR The ID specified in XSETID is smaller than current max_deleted_entry_id
        XADD s 9-* a 1 = "9-2"
        """)]
    public void Entries_are_added_and_read_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("""
        XGROUP CREATE s g $ MKSTREAM = OK
        XLEN s = 0
        XGROUP CREATE s g 0 = -BUSYGROUP Consumer Group name already exists
        XREADGROUP GROUP g a STREAMS s > = nil
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XADD s 3 f 3 = "3-0"
        XREADGROUP GROUP g a COUNT 1 STREAMS s > = [s, [[1-0, [f, 1]]]]
        XREADGROUP GROUP g b STREAMS s > = [s, [[2-0, [f, 2]], [3-0, [f, 3]]]]
        XREADGROUP GROUP g b STREAMS s > = nil
        XREADGROUP GROUP g a STREAMS s 0 = [s, [[1-0, [f, 1]]]]
        XREADGROUP GROUP g b COUNT 5 STREAMS s 2 = [s, [[3-0, [f, 3]]]]
        XREADGROUP GROUP g c STREAMS s 0 = [s, []]
        XPENDING s g = [3, 1-0, 3-0, [[a, 1], [b, 2]]]
        XPENDING s g - + 10 = [[1-0, a, 0, 2], [2-0, b, 0, 1], [3-0, b, 0, 2]]
        XPENDING s g (1 + 1 = [[2-0, b, 0, 1]]
        XPENDING s g - + 10 a = [[1-0, a, 0, 2]]
        XPENDING s g - + 10 nobody = []
        XPENDING s g IDLE 5 - + 10 = []
        XACK s g 1 1 9 = 1
        XACK s none 1 = 0
        XACK none g 1 = 0
        XDEL s 2 = 1
        XREADGROUP GROUP g b STREAMS s 0 = [s, [[2-0, nil], [3-0, [f, 3]]]]
        XGROUP DELCONSUMER s g b = 2
        XGROUP DELCONSUMER s g b = 0
        XPENDING s g = [0, nil, nil, nil]
        XGROUP DESTROY s g = 1
        XGROUP DESTROY s g = 0
        XREADGROUP GROUP g a STREAMS s > = -NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option
        XPENDING s g = -NOGROUP No such key 's' or consumer group 'g'
        XGROUP SETID s g 0 = -NOGROUP No such consumer group 'g' for key name 's'
        """)]
    [InlineData("""
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XADD s 3 f 3 = "3-0"
        XGROUP CREATE s g 0 = OK
        XREADGROUP GROUP g a STREAMS s > = [s, [[1-0, [f, 1]], [2-0, [f, 2]], [3-0, [f, 3]]]]
        XCLAIM s g b 1 1 2 = []
        XCLAIM s g b 0 1 9 TIME 999500 = [[1-0, [f, 1]]]
        XPENDING s g - + 10 = [[1-0, b, 500, 2], [2-0, a, 0, 1], [3-0, a, 0, 1]]
        XCLAIM s g b 0 2 JUSTID IDLE 100 RETRYCOUNT 7 = [2-0]
        XPENDING s g - + 10 b = [[1-0, b, 500, 2], [2-0, b, 100, 7]]
        XDEL s 2 = 1
        XAUTOCLAIM s g c 50 0 COUNT 1 = [2-0, [[1-0, [f, 1]]], []]
        XAUTOCLAIM s g c 50 2 = [0-0, [], [2-0]]
        XAUTOCLAIM s g c 0 (1-0 JUSTID = [0-0, [3-0], []]
        XPENDING s g - + 10 = [[1-0, c, 0, 3], [3-0, c, 0, 1]]
        XACK s g 1 = 1
        XCLAIM s g a 0 1 = []
        XCLAIM s g a 0 1 FORCE JUSTID = [1-0]
        XCLAIM s g a 0 8 FORCE = []
        XCLAIM s none a 0 1 = -NOGROUP No such key 's' or consumer group 'none'
        XAUTOCLAIM none g a 0 1 = -NOGROUP No such key 'none' or consumer group 'g'
        """)]
    [InlineData("""
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XGROUP CREATE s g 0 = OK
        XGROUP CREATE s all $ ENTRIESREAD 2 = OK
        XGROUP CREATECONSUMER s g b = 1
        XGROUP CREATECONSUMER s g b = 0
        XREADGROUP GROUP g a COUNT 1 NOACK STREAMS s > = [s, [[1-0, [f, 1]]]]
        XREADGROUP GROUP g a COUNT 1 STREAMS s > = [s, [[2-0, [f, 2]]]]
        XADD s 3 f 3 = "3-0"
        XINFO CONSUMERS s g = [[name, a, pending, 1, idle, 0, inactive, 0], [name, b, pending, 0, idle, 0, inactive, -1]]
        XGROUP SETID s g 1 = OK
        XREADGROUP GROUP g b STREAMS s > = [s, [[2-0, [f, 2]], [3-0, [f, 3]]]]
        XPENDING s g = [2, 2-0, 3-0, [[b, 2]]]
        XINFO GROUPS none = -ERR no such key
        XINFO CONSUMERS s none = -NOGROUP No such consumer group 'none' for key name 's'
        COPY s t = 1
        XGROUP DESTROY s g = 1
        XPENDING t g = [2, 2-0, 3-0, [[b, 2]]]
        """)]
    [InlineData("""
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XADD s 3 f 3 = "3-0"
        XGROUP CREATE s g 0 = OK
        XGROUP CREATE s h 0 = OK
        XREADGROUP GROUP g a STREAMS s > = [s, [[1-0, [f, 1]], [2-0, [f, 2]], [3-0, [f, 3]]]]
        XREADGROUP GROUP h b COUNT 2 STREAMS s > = [s, [[1-0, [f, 1]], [2-0, [f, 2]]]]
        XACKDEL s g ACKED IDS 2 1 3 = [2, 2]
        XPENDING s g - + 10 = [[2-0, a, 0, 1]]
        XACKDEL s h ACKED IDS 3 1 1 3 = [1, -1, -1]
        XLEN s = 2
        XDELEX s IDS 2 2 5 DELREF = [1, -1]
        XPENDING s g = [0, nil, nil, nil]
        XPENDING s h = [0, nil, nil, nil]
        XDELEX s ACKED IDS 1 3 = [2]
        XREADGROUP GROUP h b NOACK STREAMS s > = [s, [[3-0, [f, 3]]]]
        XDELEX s ACKED IDS 1 3 = [1]
        XDELEX none IDS 2 1 2 = [-1, -1]
        XACKDEL s none IDS 1 1 = [-1]
        """)]
    [InlineData("""
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XADD s 3 f 3 = "3-0"
        XGROUP CREATE s g 0 = OK
        XREADGROUP GROUP g a COUNT 2 STREAMS s > = [s, [[1-0, [f, 1]], [2-0, [f, 2]]]]
        XACK s g 2 = 1
        XTRIM s ACKED MAXLEN 0 = 1
        XRANGE s - + = [[1-0, [f, 1]], [3-0, [f, 3]]]
        XADD s ACKED MINID 4 4 f 4 = "4-0"
        XLEN s = 3
        XTRIM s MINID 3 DELREF = 1
        XPENDING s g = [0, nil, nil, nil]
        XREADGROUP GROUP g a STREAMS s > = [s, [[3-0, [f, 3]], [4-0, [f, 4]]]]
        XTRIM s MAXLEN 1 KEEPREF = 1
        XADD s DELREF MAXLEN 1 5 f 5 = "5-0"
        XPENDING s g = [0, nil, nil, nil]
        """)]
    [InlineData("""
        XADD s 1 f 1 = "1-0"
        XADD s 2 f 2 = "2-0"
        XADD s 3 f 3 = "3-0"
        XGROUP CREATE s g 0 = OK
        XREADGROUP GROUP g a COUNT 2 STREAMS s > = [s, [[1-0, [f, 1]], [2-0, [f, 2]]]]
        XCLAIM s g a 0 1 TIME 999900 JUSTID = [1-0]
        XREADGROUP GROUP g b CLAIM 50 STREAMS s > = [s, [[1-0, [f, 1], 100, 1], [3-0, [f, 3], 0, 0]]]
        XREADGROUP GROUP g b CLAIM 50 STREAMS s > = nil
        XDEL s 1 = 1
        XREADGROUP GROUP g c COUNT 1 CLAIM 0 STREAMS s > = [s, [[2-0, [f, 2], 0, 1]]]
        XPENDING s g - + 10 = [[2-0, c, 0, 2], [3-0, b, 0, 1]]
        XREADGROUP GROUP g c CLAIM 0 STREAMS s 0 = [s, [[2-0, [f, 2]]]]
        """)]
    public void Groups_share_entries_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Fact]
    public void A_group_needs_a_stream() => Assert.Equal(
        "-ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an "
        + "empty stream automatically.",
        _log.Do("XGROUP", "CREATE", "s", "g", "0"));

    [Fact]
    public void Xinfo_reports_stream_details()
    {
        const string Header = "length, 3, radix-tree-keys, 1, radix-tree-nodes, 2, last-generated-id, 4-0, max-deleted-entry-id, 2-0, "
            + "entries-added, 4, recorded-first-entry-id, 1-0";
        const string All = "name, all, last-delivered-id, 3-0, entries-read, 3, lag, 1";
        const string Some = "name, some, last-delivered-id, 1-0, entries-read, nil, lag, 2";
        const string Consumer = "name, me, seen-time, 1000000, active-time, 1000000, pel-count, 1, pending, [[1-0, 1000000, 1]]";
        for (var id = 1; id < 4; id++) _log.Do("XADD", "s", $"{id}", "f", "1");
        _log.Do("XDEL", "s", "2");
        Transcript.Verify(_log, $"""
            XGROUP CREATE s some 0 = OK
            XGROUP CREATE s all $ ENTRIESREAD 9 = OK
            XADD s 4 f 1 = "4-0"
            XREADGROUP GROUP some me COUNT 1 STREAMS s > = [s, [[1-0, [f, 1]]]]
            XINFO STREAM s = [{Header}, groups, 2, first-entry, [1-0, [f, 1]], last-entry, [4-0, [f, 1]]]
            """);
        Assert.Equal(
            $"[{Header}, entries, [[1-0, [f, 1]]], groups, [[{All}, pel-count, 0, pending, [], consumers, []], "
            + $"[{Some}, pel-count, 1, pending, [[1-0, me, 1000000, 1]], consumers, [[{Consumer}]]]]]",
            _log.Do("XINFO", "STREAM", "s", "FULL", "COUNT", "1"));
        Assert.Equal(
            "[[name, all, consumers, 0, pending, 0, last-delivered-id, 3-0, entries-read, 3, lag, 1], "
            + "[name, some, consumers, 1, pending, 1, last-delivered-id, 1-0, entries-read, nil, lag, 2]]",
            _log.Do("XINFO", "GROUPS", "s"));
    }

    [Fact]
    public void Deliveries_per_command_are_limited_below_level_3()
    {
        const int Many = Limits.DeliveriesMax + 100;
        _log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        for (var id = 1; id <= Many; id++) _log.Do("XADD", "s", $"{id}", "f", "");
        Assert.Equal(Limits.DeliveriesMax, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "COUNT", "1000000", "STREAMS", "s", ">")));
        Assert.Equal(100, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">")));
        Assert.Equal(Limits.DeliveriesMax, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", "0")));
        var claimed = _log.Do("XAUTOCLAIM", "s", "g", "b", "0", "0", "COUNT", "1000000");
        Assert.StartsWith($"[{Limits.DeliveriesMax + 1}-0, ", claimed, StringComparison.Ordinal);
        Assert.Equal(Limits.DeliveriesMax, Entries(claimed));

        for (var id = 1; id < 4; id++) _log.Do("XADD", "large", $"{id}", "f", new string('v', 3_000_000));
        _log.Do("XGROUP", "CREATE", "large", "g", "0");
        Assert.Equal(2, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "large", ">")));
        Assert.Equal(1, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "large", ">")));

        var ids = string.Concat(Enumerable.Repeat(" 1", Limits.DeliveriesMax));
        Assert.Null(Transcript.ValidateLegacy($"XACK s g{ids}"));
        Assert.StartsWith("ERR more than the 10003 arguments", Transcript.ValidateLegacy($"XACK s g{ids} 1"), StringComparison.Ordinal);

        static int Entries(string reply) => reply.Split("[f, ").Length - 1;
    }

    [Fact]
    public void Scanning_pending_entries_is_charged_even_if_none_is_claimed()
    {
        _log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        for (var id = 1; id <= 1000; id++) _log.Do("XADD", "s", $"{id}", "f", "");
        _log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">");
        const int Times = 500;
        var before = _log.State.WorkDone;
        _log.Do(["XREADGROUP", "GROUP", "g", "b", "CLAIM", "1000", "STREAMS",
            .. Enumerable.Repeat("s", Times), .. Enumerable.Repeat(">", Times)]);
        Assert.InRange(_log.State.WorkDone - before, 100_000L * Limits.ElementWorkBytes, 200_000L * Limits.ElementWorkBytes);
    }

    [Fact]
    public void Deleting_a_consumer_removes_its_pending_entries()
    {
        _log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        for (var id = 1; id <= 500; id++) _log.Do("XADD", "s", $"{id}", "f", "1");
        _log.Do("XREADGROUP", "GROUP", "g", "busy", "COUNT", "490", "STREAMS", "s", ">");
        _log.Do("XREADGROUP", "GROUP", "g", "other", "STREAMS", "s", ">");
        Transcript.Verify(_log, "XGROUP DELCONSUMER s g busy = 490\nXPENDING s g = [10, 491-0, 500-0, [[other, 10]]]");
        Transcript.Verify(_log, "XGROUP DELCONSUMER s g other = 10\nXPENDING s g = [0, nil, nil, nil]");
    }

    [Fact]
    public void Commands_refuse_keys_of_other_types()
    {
        Transcript.Verify(_log, "SET text 1 = OK\nXADD s 1 a 1 = \"1-0\"");
        string[] commands =
        [
            "XADD text * a 1", "XLEN text", "XREAD STREAMS s text 0 0", "XGROUP CREATE text g 0", "XINFO STREAM text", "XACK text g 1",
            "XREADGROUP GROUP g c STREAMS text >", "GET s", "HGET s f",
        ];
        foreach (var command in commands)
            Assert.StartsWith("-WRONGTYPE", _log.Do(command.Split(' ')), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 20, 3)]
    [InlineData(2, 300, 5)]
    [InlineData(3, 1_000, 40)]
    public void Random_commands_match_the_model(int seed, int length, int consumers)
    {
        var random = new TestRandom((ulong)seed);
        var model = new StreamModel();
        var next = 1;
        _log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        for (var step = 0; step < 10_000; step++)
        {
            var (id, consumer, count) = ((long)(next - random.Below(length)), $"c{random.Below(consumers)}", 1 + random.Below(10));
            var value = random.OneIn(100) ? new string('v', random.Below(3_000)) : $"{step}";
            if (id < 1) id = 1;
            if (random.OneIn(2)) id = next++;
            var (command, expected) = random.Below(14) switch
            {
                0 => ($"XDEL s {id}", model.Delete(id)),
                1 => ($"XTRIM s MAXLEN {length}", model.Trim(length)),
                2 => ($"XRANGE s {id} + COUNT {count}", model.Range(id, long.MaxValue, count)),
                3 or 4 => ($"XREADGROUP GROUP g {consumer} COUNT {count} STREAMS s >", model.Read(consumer, count)),
                5 => ($"XREADGROUP GROUP g {consumer} STREAMS s {id}", model.ReadAgain(consumer, id)),
                6 or 7 => ($"XACK s g {id}", model.Acknowledge(id)),
                8 => ($"XCLAIM s g {consumer} 0 {id}", model.Claim(consumer, id)),
                9 when random.OneIn(20) => ($"XGROUP DELCONSUMER s g {consumer}", model.DeleteConsumer(consumer)),
                9 when random.OneIn(10) => ("XPENDING s g - + 100000", model.Pending()),
                9 => ("XPENDING s g", model.Summary()),
                _ => ($"XADD s {id} f {value}", model.Add(id, value)),
            };
            Assert.Equal($"{step}: {command} = {expected}", $"{step}: {command} = {_log.Do(command.Split(' '))}");
        }
    }
}
