using System.Text;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Transfer.Tests;

public sealed class AcceptedChangeTests
{
    /// <summary>The client does not reference the core.</summary>
    [Fact]
    public void Client_recognizes_the_error_for_a_change_that_reaches_all_shards_later()
    {
        var error = Encoding.UTF8.GetBytes($"{DefinitionCoordinator.AcceptedPrefix}, but shard 2 has not confirmed it in time");

        Assert.True(new RespValue(RespKind.Error, error, 0, []).IsAcceptedChange());
    }
}
