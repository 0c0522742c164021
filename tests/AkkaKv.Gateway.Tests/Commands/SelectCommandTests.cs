namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests SELECT and the commands that depend on the selected database.</summary>
public sealed class SelectCommandTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _client;

    public SelectCommandTests() => _client = _fixture.Connect();

    public void Dispose() => _fixture.Dispose();

    private void Run(params string[] lines)
    {
        foreach (var line in lines)
        {
            var parts = line.Split(" => ");
            Assert.Equal(line, parts[0] + " => " + _client.Do(parts[0].Split(' ')));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Commands_use_the_selected_database(bool hasLease)
    {
        _fixture.Replica.HasLease = hasLease;
        Run(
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
        Assert.Contains(" db=2 ", _client.Request("CLIENT", "INFO").Text, StringComparison.Ordinal);
        Assert.Contains(
            "db1:keys=1,expires=0,avg_ttl=0\r\ndb2:keys=1,", _client.Request("INFO", "keyspace").Text, StringComparison.Ordinal);
        Run("RESET => RESET", "GET b => nil");
    }

    [Fact]
    public void Pipelined_writes_each_use_their_own_selected_database()
    {
        _client.Send("SET a 0\r\nSELECT 1\r\nSET a 1\r\nSELECT 2\r\nSET a 2\r\nSELECT 1\r\nGET a\r\n");
        _client.Expect("+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n$1\r\n1\r\n");
    }

    [Fact]
    public void Select_works_inside_a_transaction()
    {
        _client.Send("MULTI\r\nSET a 0\r\nSELECT 1\r\nSET a 1\r\nEXEC\r\nGET a\r\nAPPEND a x\r\n");
        Assert.Equal("OK QUEUED QUEUED QUEUED [OK, OK, OK] 1 2", string.Join(' ', Enumerable.Range(0, 7).Select(_ => _client.Read())));
        Run("WATCH a => OK", "SELECT 0 => OK", "SET a 5 => OK", "MULTI => OK", "SELECT 1 => QUEUED", "GET a => QUEUED", "EXEC => [OK, 1x]");
        Run("WATCH a => OK", "SELECT 0 => OK", "MOVE a 2 => 1", "SWAPDB 1 3 => OK");
        Run("MULTI => OK", "SELECT 5 => QUEUED", "EXEC => nil", "SET a 0 => OK", "SELECT 0 => OK", "GET a => 0");
    }
}
