using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

public sealed class DigestTests
{
    /// <summary>The digest that Redis returns for "Hello world".</summary>
    private const string Digest = "b6acb9d84a38ff74";

    private readonly TestLog _log = new();

    [Fact]
    public void The_digest_of_a_value_is_that_of_Redis()
    {
        _log.Do("SET", "k", "Hello world");
        Assert.Equal($"\"{Digest}\" nil", $"{_log.Do("DIGEST", "k")} {_log.Do("DIGEST", "none")}");
    }

    [Theory]
    [InlineData("SET k new IFDEQ b6acb9d84a38ff74", "OK", "nil")]
    [InlineData("SET k new IFDEQ B6ACB9D84A38FF74", "OK", "nil")]
    [InlineData("SET k new IFDEQ 0000000000000000", "nil", "nil")]
    [InlineData("SET k new IFDNE b6acb9d84a38ff74", "nil", "OK")]
    [InlineData("SET k new IFDNE 0000000000000000", "OK", "OK")]
    [InlineData("DELEX k IFDEQ b6acb9d84a38ff74", "1", "0")]
    [InlineData("DELEX k IFDNE b6acb9d84a38ff74", "0", "0")]
    [InlineData("DELIFEQ k Hello", "0", "0")]
    public void Commands_take_effect_if_the_value_is_as_expected(string command, string reply, string withoutKey)
    {
        Assert.Equal(withoutKey, _log.Do(command.Split(' ')));
        _log.Do("SET", "k", "Hello world");
        Assert.Equal(reply, _log.Do(command.Split(' ')));
    }

    [Fact]
    public void Delifeq_releases_a_lock_only_for_its_holder()
    {
        _log.Do("SET", "lock", "me");
        Assert.Equal("0 1 0", $"{_log.Do("DELIFEQ", "lock", "you")} {_log.Do("DELIFEQ", "lock", "me")} {_log.Do("DELIFEQ", "lock", "me")}");
    }

    [Theory]
    [InlineData("SET k v IFDEQ b6acb9d84a38ff7", "ERR must be exactly 16 hexadecimal characters")]
    [InlineData("SET k v IFDNE b6acb9d84a38ff7g", "ERR must be exactly 16 hexadecimal characters")]
    [InlineData("SET k v IFDNE", "ERR syntax error")]
    [InlineData("SET k v IFEQ a IFDEQ b6acb9d84a38ff74", "ERR syntax error")]
    [InlineData("DELEX k NX v", "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")]
    public void Invalid_conditions_are_rejected(string command, string error) =>
        Assert.Equal(error, TestCommands.Validate(command.Split(' ')));
}
