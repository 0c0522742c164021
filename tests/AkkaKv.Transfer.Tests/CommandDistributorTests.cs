using System.Text;
using AkkaKv.Core.Sharding;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer.Tests;

/// <summary>The keys b and f are in shard 0, c in shard 1, and a and d in shard 2.</summary>
public sealed class CommandDistributorTests
{
    private static readonly CommandDistributor Three =
        new([SlotSet.Parse("0-5460")!, SlotSet.Parse("5461-10922")!, SlotSet.Parse("10923-16383")!]);

    [Theory]
    [InlineData("SET a b", "2: SET a b")]
    [InlineData("XGROUP CREATE c group 0", "1: XGROUP CREATE c group 0")]
    [InlineData("RENAME a d", "2: RENAME a d")]
    [InlineData("ZUNIONSTORE b 2 f {b}x", "0: ZUNIONSTORE b 2 f {b}x")]
    [InlineData("SORT a BY {a}* STORE d", "2: SORT a BY {a}* STORE d")]
    [InlineData("del a b c d", "2: del a d; 0: del b; 1: del c")]
    [InlineData("UNLINK b c f", "0: UNLINK b f; 1: UNLINK c")]
    [InlineData("MSET a 1 b 2 a 3", "2: MSET a 1 a 3; 0: MSET b 2")]
    [InlineData("MSETNX a 1 b 2", "2: MSETNX a 1; 0: MSETNX b 2")]
    [InlineData("MSETEX 3 a 1 b 2 d 3 NX PXAT 9", "2: MSETEX 2 a 1 d 3 NX PXAT 9; 0: MSETEX 1 b 2 NX PXAT 9")]
    [InlineData("FLUSHDB", "0: FLUSHDB; 1: FLUSHDB; 2: FLUSHDB")]
    [InlineData("SWAPDB 1 2", "0: SWAPDB 1 2; 1: SWAPDB 1 2; 2: SWAPDB 1 2")]
    [InlineData("FUNCTION FLUSH", "0: FUNCTION FLUSH; 1: FUNCTION FLUSH; 2: FUNCTION FLUSH")]
    [InlineData("SPUBLISH c a", "1: SPUBLISH c a")]
    [InlineData("PUBLISH a b", "2: PUBLISH a b")]
    [InlineData("MSET a 1 b", "2: MSET a 1; 0: MSET b")]
    [InlineData("RENAME", "0: RENAME")]
    public void Command_goes_to_the_shards_of_its_keys(string command, string expected) =>
        Assert.Equal(expected, Distribute(Three, command));

    [Theory]
    [InlineData("RENAME a b", "different shards")]
    [InlineData("LMOVE a c LEFT LEFT", "different shards")]
    [InlineData("ZUNIONSTORE b 2 a d", "different shards")]
    [InlineData("SORT a STORE b", "different shards")]
    [InlineData("SORT a BY weight* STORE d", "does not name")]
    [InlineData("EVAL return 1 a", "does not name")]
    public void Command_that_cannot_be_divided_is_refused_unless_there_is_one_shard(string command, string reason)
    {
        Assert.Contains(reason, Assert.Throws<IOException>(() => Distribute(Three, command)).Message);
        Assert.Equal($"0: {command}", Distribute(new CommandDistributor([SlotSet.All]), command));
    }

    [Fact]
    public void Script_that_stands_for_a_JSON_command_goes_to_the_shard_of_its_key()
    {
        var script = JsonTranslator.KeepEmptyDocument(Arg.Command("JSON.DEL", "c", "$.member"));

        Assert.True(script[0].Is("EVAL"));
        Assert.Equal([new RoutedCommand(1, script)], Three.Distribute(script));
    }

    private static string Distribute(CommandDistributor distributor, string command) => string.Join(
        "; ",
        distributor.Distribute(Arg.Command(command.Split(' '))).Select(static routed =>
            $"{routed.Shard}: {string.Join(' ', routed.Command.Select(static argument => Encoding.UTF8.GetString(argument.Span)))}"));
}
