using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests;

public sealed class AudienceTableTests
{
    /// <summary>What a limit is held against.</summary>
    [Fact]
    public void Members_count_once_each_for_as_long_as_they_are_there()
    {
        var table = new SubscriberTable<string>();
        var audience = table.Join("name"u8, "a");
        var one = table.Bytes;
        table.Join("name"u8, "a");
        Assert.Equal(one, table.Bytes);
        table.Join("name"u8, "b");
        Assert.True(table.Bytes > one);
        table.Leave(audience, "b");
        table.Leave(audience, "b");
        Assert.Equal(one, table.Bytes);
        table.Join("name"u8, "b");
        table.Take("name"u8);
        table.Leave(audience, "a");
        Assert.Equal((0, 0L), (table.Names, table.Bytes));
    }
}
