using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests.Notifications;

public sealed class SubscriberTableTests
{
    /// <summary>The table's byte count is what the memory limit is checked against.</summary>
    [Fact]
    public void Each_subscriber_is_counted_once_until_it_leaves()
    {
        var table = new SubscriberTable<string>();
        var subscribers = table.Join("name"u8, "a");
        var one = table.Bytes;
        table.Join("name"u8, "a");
        Assert.Equal(one, table.Bytes);
        table.Join("name"u8, "b");
        Assert.True(table.Bytes > one);
        table.Leave(subscribers, "b");
        table.Leave(subscribers, "b");
        Assert.Equal(one, table.Bytes);
        table.Join("name"u8, "b");
        table.Take("name"u8);
        table.Leave(subscribers, "a");
        Assert.Equal((0, 0L), (table.Names, table.Bytes));
    }
}
