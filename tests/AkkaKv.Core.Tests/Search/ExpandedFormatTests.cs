using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

public sealed class ExpandedFormatTests
{
    private const string Create = "FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC";

    [Theory]
    [InlineData("[1.0,2.5,true,null]", "*4 :1 ,2.5 :1 _")]
    [InlineData("""[{"a\"":"\u0062","c":[]}]""", "*1 %2 $2 a\" $1 b $1 c *0")]
    [InlineData("[9007199254740993]", "*1 :9007199254740993")]
    [InlineData("$12", "$2 12")]
    [InlineData("[1,", "$3 [1,")]
    public void Json_becomes_the_types_of_RESP3(string value, string expected)
    {
        using var reply = new ReplyWriter { IsResp3 = true };

        ExpandedValue.Write(reply, TestLog.Bytes(value), WorkBudget.Unlimited());

        Assert.Equal(expected, TestLog.Text(reply.Written.ToArray()).ReplaceLineEndings(" ").TrimEnd());
    }

    [Theory]
    [InlineData("FT.SEARCH j * SORTBY n")]
    [InlineData("FT.SEARCH j * SORTBY n RETURN 2 $.list __key")]
    [InlineData("FT.AGGREGATE j * LOAD 1 $.list SORTBY 1 @n APPLY @n/3 AS third")]
    public void Shards_expand_like_a_single_store(string query)
    {
        using var deployment = new SearchDeployment();
        deployment.Define(Create);
        deployment.Split();
        var single = new SearchStore(Create);
        for (var i = 0; i < 6; i++)
        {
            var write = $$"""JSON.SET {{i}} $ {"n":{{i}},"list":["x",{{i}}]}""";
            single.Do(write);
            deployment[HashSlot.Of(TestLog.Bytes($"{i}")) <= 8000 ? 1 : 0].Do(write);
        }

        var reply = deployment.Read($"{query} FORMAT EXPAND", isResp3: true);

        Assert.Matches(@"EXPAND.*\[x, 0\].*\[x, 5\]", reply);
        Assert.Equal(single.Begin(SearchStore.Split($"{query} FORMAT EXPAND"), isResp3: true)(), reply);
    }

    [Theory]
    [InlineData("FT.SEARCH")]
    [InlineData("FT.AGGREGATE")]
    public void Expansion_needs_RESP3_and_JSON_and_stays_out_of_the_log(string command)
    {
        var store = new SearchStore(Create, "FT.CREATE i SCHEMA n NUMERIC");

        Assert.Matches("^-.* only supported with RESP3", store.Read($"{command} j * FORMAT EXPAND"));
        Assert.Matches("^-.* only supported with JSON", store.Begin([command, "i", "*", "FORMAT", "EXPAND"], isResp3: true)());
        Assert.Matches("^-ERR FORMAT EXPAND is not allowed", store.Do($"{command} j * FORMAT EXPAND"));
    }
}
