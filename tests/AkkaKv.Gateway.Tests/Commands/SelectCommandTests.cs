namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests SELECT and the commands that depend on the selected database.</summary>
public sealed class SelectCommandTests : ClientTestBase
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Commands_use_the_selected_database(bool hasLease)
    {
        Fixture.Replica.HasLease = hasLease;
        Client.Run(
            "SET a 0 => OK",
            "SELECT 1 => OK",
            "GET a => nil",
            "MSET a 1 b 1 => OK",
            "MGET a b => [1, 1]",
            "DBSIZE => 2",
            "KEYS a* => [a]",
            "SCAN 0 MATCH b => [0, [b]]",
            "MOVE b 2 => 1",
            "RANDOMKEY => a",
            "SELECT 0 => OK",
            "DBSIZE => 1",
            "GET a => 0",
            "SWAPDB 0 1 => OK",
            "GET a => 1",
            "FLUSHDB => OK",
            "DBSIZE => 0",
            "SELECT 16 => -ERR DB index is out of range",
            "SELECT x => -ERR value is not an integer or out of range",
            "SELECT 2 => OK",
            "GET b => 1");
        Assert.Contains(" db=2 ", Client.Request("CLIENT", "INFO").Text, StringComparison.Ordinal);
        Assert.Contains(
            "db1:keys=1,expires=0,avg_ttl=0\r\ndb2:keys=1,", Client.Request("INFO", "keyspace").Text, StringComparison.Ordinal);
        Client.Run("RESET => RESET", "GET b => nil");
    }

    [Fact]
    public void Pipelined_writes_each_use_their_own_selected_database()
    {
        Client.Send("SET a 0\r\nSELECT 1\r\nSET a 1\r\nSELECT 2\r\nSET a 2\r\nSELECT 1\r\nGET a\r\n");
        Client.Expect("+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n$1\r\n1\r\n");
    }

    [Fact]
    public void Select_works_inside_a_transaction()
    {
        Client.Send("MULTI\r\nSET a 0\r\nSELECT 1\r\nSET a 1\r\nEXEC\r\nGET a\r\nAPPEND a x\r\n");
        Assert.Equal("OK QUEUED QUEUED QUEUED [OK, OK, OK] 1 2", string.Join(' ', Enumerable.Range(0, 7).Select(_ => Client.Read())));
        Client.Run("WATCH a => OK", "SELECT 0 => OK", "SET a 5 => OK");
        Client.Run("MULTI => OK", "SELECT 1 => QUEUED", "GET a => QUEUED", "EXEC => [OK, 1x]");
        Client.Run("WATCH a => OK", "SELECT 0 => OK", "MOVE a 2 => 1", "SWAPDB 1 3 => OK");
        Client.Run("MULTI => OK", "SELECT 5 => QUEUED", "EXEC => nil", "SET a 0 => OK", "SELECT 0 => OK", "GET a => 0");
    }
}
