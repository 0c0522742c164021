using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Commands;

public sealed class CursorTests : IDisposable
{
    private const string Aggregate = "FT.AGGREGATE i * SORTBY 1 @n WITHCURSOR";

    private readonly GatewayFixture _fixture = new(static settings => settings with
    {
        Time = new TestClock(),
        LargeReadLimits = settings.LargeReadLimits with { MemoryBytes = 64 << 20 },
        Heap = new HeapTable(400 << 20, 304 << 20),
    });

    private readonly ProcessorClient _client;

    public CursorTests()
    {
        _client = new ProcessorClient(_fixture.Context);
        Do(["FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC", .. Enumerable.Range(1, 5).Select(static n => $"HSET k{n} n {n}")]);
    }

    private CursorTable Cursors => _fixture.Context.Search.Cursors;

    public void Dispose()
    {
        _client.Dispose();
        _fixture.Dispose();
    }

    [Fact]
    public void Any_connection_continues_the_result_of_one_instant()
    {
        var first = Do($"{Aggregate} COUNT 2");
        var id = first.Items[1].Integer;
        Do("FT.DROPINDEX i DD");
        using var other = new ProcessorClient(_fixture.Context);

        Assert.Equal($"[[5, [n, 1], [n, 2]], {id}]", $"{first}");
        Assert.InRange(id, 1, int.MaxValue);
        Assert.Equal($"[[5, [n, 3]], {id}]", $"{Do(other, $"FT.CURSOR READ i {id} COUNT 1")}");
        Assert.Contains("results, [[extra_attributes, [n, 4], values, []]]", $"{Do(other, "HELLO 3", $"FT.CURSOR READ i {id}")}");
        Assert.Equal("[[5, [n, 5]], 0]", $"{Do($"FT.CURSOR READ i {id} COUNT 2")}");
        Assert.Equal($"-Cursor not found, id: {id}", $"{Do($"FT.CURSOR READ i {id}")}");
    }

    [Fact]
    public void Result_that_fits_in_one_reply_leaves_no_cursor()
    {
        Assert.Equal("[[5, [n, 1]], 0]", $"{Do($"{Aggregate} LIMIT 0 1")}");
        Assert.Equal("[[0], 0]", $"{Do("FT.AGGREGATE i @n:[9,9] WITHCURSOR")}");
        Assert.Equal(0, Cursors.Count);
    }

    [Fact]
    public void Full_page_keeps_its_cursor_although_no_rows_are_left()
    {
        var (first, second) = (Do($"{Aggregate} COUNT 5").Items[1].Integer, Open());

        Assert.Equal("[[0], 0]", $"{Do($"FT.CURSOR READ i {first}")}");
        Assert.Equal(second, Do($"FT.CURSOR READ i {second} COUNT 4").Items[1].Integer);
        Assert.Equal("OK", Do($"FT.CURSOR DEL i {second}").Text);
        Assert.Equal(0, Cursors.Count);
    }

    [Theory]
    [InlineData("FT.AGGREGATE i * WITHCURSOR COUNT 5")]
    [InlineData("FT.AGGREGATE i * LIMIT 0 2 WITHCURSOR COUNT 2")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @n FILTER @n<3 WITHCURSOR COUNT 2")]
    [InlineData("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 WITHCURSOR COUNT 1")]
    public void Read_without_rows_counts_none_in_both_protocols(string command)
    {
        Assert.Equal("[[0], 0]", $"{Do($"FT.CURSOR READ i {Do(command).Items[1]}")}");

        Do("HELLO 3");
        Assert.EndsWith("results, [], total_results, 0, warning, []], 0]", $"{Do($"FT.CURSOR READ i {Do(command).Items[1]}")}");
    }

    [Fact]
    public void Collection_leaves_a_live_cursor_and_a_count_of_0_leaves_its_page_size()
    {
        var id = Open();

        Assert.Equal("0", $"{Do($"FT.CURSOR GC i {id}")}");
        Assert.Equal($"[[5, [n, 2]], {id}]", $"{Do($"FT.CURSOR READ i {id} COUNT 0")}");
        Assert.Equal(1, Cursors.Expire(_fixture.Context.Settings.Now + 300_001));
    }

    [Fact]
    public void Only_its_user_has_a_cursor_and_only_while_permitted()
    {
        Do("ACL SETUSER ada on nopass +@search ~k*");
        using var ada = new ProcessorClient(_fixture.Context);
        var id = Do(ada, "AUTH ada any", $"{Aggregate} COUNT 1").Items[1].Integer;

        Assert.True(Do($"FT.CURSOR READ i {id}").IsError);
        Assert.Equal("-Cursor does not exist", $"{Do($"FT.CURSOR DEL i {id}")}");
        Assert.False(Do(ada, $"FT.CURSOR READ i {id}").IsError);
        Do("ACL SETUSER ada resetkeys ~k1");
        Assert.Equal($"-Cursor not found, id: {id}", $"{Do(ada, $"FT.CURSOR READ i {id}")}");
    }

    [Theory]
    [InlineData("+@search")]
    [InlineData("+@all -@search")]
    [InlineData("+@all -@json -@bloom -@cuckoo -@cms -@topk -@tdigest")]
    public void User_that_is_sent_to_an_older_shard_keeps_its_permissions_for_all_commands(string rules)
    {
        static IEnumerable<string> AllowedFor(UserList users) => CommandCatalog.All
            .Where(static command => CommandCatalog.SubcommandsOf(command).IsEmpty)
            .Where(static command => !command.Name.EndsWith("|help", StringComparison.Ordinal))
            .Where(command => users.Find("ada")!.Selectors[0].Commands.Last(rule => rule.Matches(command, default)).IsAllowed)
            .Select(static command => command.Name);
        Assert.Null(UserList.Read($"user ada on ~* {rules}", out var users));

        Assert.Null(UserArgument.Decode(UserArgument.Encode(users, Features.V5), Features.V5, out var decoded));

        Assert.Equal(AllowedFor(users), AllowedFor(decoded));
    }

    [Fact]
    public void Idle_cursors_expire_without_a_call()
    {
        var id = Open("MAXIDLE 10000");
        Open("MAXIDLE 999999999");

        _fixture.Advance(TimeSpan.FromSeconds(9));
        Do($"FT.CURSOR READ i {id}");
        _fixture.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(2, Cursors.Count);
        _fixture.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(1, Cursors.Count);
        _fixture.Advance(TimeSpan.FromSeconds(281));
        Assert.Equal(0, Cursors.Count);
    }

    [Fact]
    public void Number_of_cursors_is_bounded()
    {
        var id = Open();
        Do(Enumerable.Repeat($"{Aggregate} COUNT 1", CursorTable.CursorsMax - 1));

        Assert.StartsWith("ERR this server already has 4096 open cursors", Do($"{Aggregate} COUNT 1").Text, StringComparison.Ordinal);
        Assert.Equal("OK", Do($"FT.CURSOR DEL i {id}").Text);
        Assert.NotEqual(0, Open());
    }

    [Fact]
    public void Long_rows_shorten_the_page_and_fill_the_memory_of_cursors()
    {
        Do(Enumerable.Range(1, 5).Select(static n => $"HSET k{n} long {new string('x', 1_200_000)}"));
        var first = Do($"{Aggregate} LOAD *");
        Open("LOAD *");

        Assert.Equal(2, first.Items[0].Items.Count);
        Assert.Contains("does not fit", Do($"{Aggregate} LOAD *").Text, StringComparison.Ordinal);
        Assert.Equal(2, Cursors.Count);
        Do($"FT.CURSOR DEL i {first.Items[1].Integer}");
        Assert.NotEqual(0, Open("LOAD *"));
    }

    [Fact]
    public void Cursors_that_have_been_idle_the_longest_are_deleted_when_the_data_takes_their_memory()
    {
        Do(Enumerable.Range(1, 5).Select(static n => $"HSET k{n} long {new string('x', 800_000)}"));
        var (used, idle, heap) = (Open("LOAD *"), Open("LOAD *"), _fixture.Context.Settings.Heap);
        _fixture.Advance(TimeSpan.FromSeconds(1));
        Do($"FT.CURSOR READ i {used}");

        heap.Report(HeapShare.Data, heap.Limit.DataBytes);
        heap.EvictClients();

        Assert.Equal([true, false], new[] { idle, used }.Select(id => Do($"FT.CURSOR DEL i {id}").IsError));
    }

    [Fact]
    public void Scripts_and_transactions_have_no_cursors()
    {
        RespValue[] replies =
        [
            Do("MULTI", Aggregate, "EXEC").Items[0], Do("MULTI", "DEL other", Aggregate, "EXEC").Items[1],
            Do($"EVAL return(redis.pcall(unpack(ARGV))) 0 {Aggregate}"),
        ];

        Assert.All(replies, static reply => Assert.StartsWith("ERR WITHCURSOR is not allowed", reply.Text, StringComparison.Ordinal));
    }

    /// <summary>Returns the last reply.</summary>
    private static RespValue Do(ProcessorClient client, params IEnumerable<string> lines) =>
        client.Execute(lines.Select(static line => line.Split(' ')))[^1];

    private RespValue Do(params IEnumerable<string> lines) => Do(_client, lines);

    private long Open(string options = "") => Do($"{Aggregate} COUNT 1 {options}".TrimEnd()).Items[1].Integer;
}
