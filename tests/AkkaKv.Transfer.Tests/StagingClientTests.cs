using AkkaKv.Core.Staging;

namespace AkkaKv.Transfer.Tests;

public sealed class StagingClientTests
{
    [Fact]
    public void Refusal_for_lack_of_memory_names_both_limits()
    {
        using var server = new ScriptedServer("-OOM command not allowed when used memory > 'maxmemory'.\r\n");

        var refusal = Assert.Throws<StoreUnchangedException>(() => StagingClient.Begin([server.Parsed], StagingMode.Replace));

        Assert.Matches("max-memory.*max-data", refusal.Message);
    }
}
