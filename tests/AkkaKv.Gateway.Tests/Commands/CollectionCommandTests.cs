namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests the replies of hash, set, list, sorted set and geo commands in RESP2 and RESP3.</summary>
public sealed class CollectionCommandTests : ClientTestBase
{
    [Theory]
    [InlineData("2", "[a, 1, a, 1]")]
    [InlineData("3", "[[a, 1], [a, 1]]")]
    public void Fields_of_hashes_are_set_and_read(string version, string pairs)
    {
        Client.Do("HELLO", version);
        Run(
            "HSET h a 1 => 1",
            "HGET h a => 1",
            "HMGET h a none => [1, nil]",
            "HGETALL h => [a, 1]",
            "HINCRBY h a 1 => 2",
            "HINCRBY h a -1 => 1",
            $"HRANDFIELD h -2 WITHVALUES => {pairs}",
            "HSCAN h 0 => [0, [a, 1]]",
            "HEXPIRE h 100 FIELDS 2 a none => [1, -2]",
            "HTTL h FIELDS 1 a => [100]",
            "GET h => -WRONGTYPE Operation against a key holding the wrong kind of value",
            "HDEL h a => 1",
            "HGETALL h => []");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sets_are_written_and_combined(bool hasLease)
    {
        Fixture.Replica.HasLease = hasLease;
        Run(
            "SADD a 1 2 => 2",
            "SADD b 2 => 1",
            "SINTER a b => [2]",
            "SDIFF a b none => [1]",
            "SUNION b none b => [2]",
            "SINTERCARD 2 a b => 1",
            "SISMEMBER a 1 => 1",
            "SSCAN b 0 => [0, [2]]",
            "SPOP b => 2",
            "SMEMBERS b => []",
            "SET text 1 => OK",
            "SUNION a text => -WRONGTYPE Operation against a key holding the wrong kind of value");
    }

    [Theory]
    [InlineData("2", true)]
    [InlineData("3", false)]
    public void Lists_are_pushed_and_popped(string version, bool hasLease)
    {
        Client.Do("HELLO", version);
        Fixture.Replica.HasLease = hasLease;
        Run(
            "RPUSH a 1 2 3 4 => 4",
            "LRANGE a 1 -2 => [2, 3]",
            "LPOP a 2 => [1, 2]",
            "LPOP none 2 => nil",
            "LPOP none => nil",
            "LMOVE a b RIGHT LEFT => 4",
            "LMPOP 2 none b LEFT COUNT 5 => [b, [4]]",
            "LPOS a 3 => 0",
            "LINDEX a 0 => 3",
            "LLEN a => 1",
            "RPUSH a 20 => 2",
            "SORT a DESC => [20, 3]",
            "SET w_3 x => OK",
            "SORT a GET # GET w_* => [3, x, 20, nil]",
            "SORT_RO a BY w_* ALPHA => [20, 3]",
            "SORT a BY nosort STORE b => 2",
            "LRANGE b 0 -1 => [3, 20]",
            "INCR a => -WRONGTYPE Operation against a key holding the wrong kind of value");
    }

    [Theory]
    [InlineData("2", "a, 1.5, b, 2")]
    [InlineData("3", "[a, 1.5], [b, 2]")]
    public void Members_of_sorted_sets_are_ranked(string version, string pairs)
    {
        Client.Do("HELLO", version);
        Run(
            "ZADD z 1.5 a 2 b => 2",
            "ZSCORE z a => 1.5",
            "ZRANK z b => 1",
            "ZRANK z b WITHSCORE => [1, 2]",
            $"ZRANGE z 0 -1 WITHSCORES => [{pairs}]",
            $"ZUNION 2 z none WITHSCORES => [{pairs}]",
            "ZMSCORE z a none => [1.5, nil]",
            "ZSCAN z 0 MATCH b => [0, [b, 2]]",
            "ZUNIONSTORE to 1 z WEIGHTS 2 => 2",
            "ZRANGE to 0 -1 => [a, b]",
            "COMMAND GETKEYS ZUNIONSTORE to 2 x y => [to, x, y]",
            "ZMPOP 1 to MAX => [to, [[b, 4]]]",
            "ZPOPMIN to => [a, 3]",
            $"ZPOPMIN z 5 => [{pairs}]",
            "ZMPOP 1 z MAX => nil",
            "SET text 1 => OK",
            "ZCARD text => -WRONGTYPE Operation against a key holding the wrong kind of value");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Geo_members_are_searched_and_stored(bool hasLease)
    {
        Fixture.Replica.HasLease = hasLease;
        Run(
            "GEOADD g 13.361389 38.115556 a 15.087269 37.502669 b => 2",
            "GEODIST g a b km => 166.2742",
            "GEOPOS g a => [[13.361389338970184, 38.1155563954963]]",
            "GEORADIUS g 15 37 200 km COUNT 1 WITHDIST => [[b, 56.4413]]",
            "GEORADIUS g 15 37 200 km STORE to => 2",
            "COMMAND GETKEYS GEORADIUS g 15 37 200 km STORE to => [g, to]",
            "GEOSEARCH to FROMMEMBER a BYBOX 1 1 m => [a]");
    }

    private void Run(params string[] lines) => Client.Run(lines);
}
