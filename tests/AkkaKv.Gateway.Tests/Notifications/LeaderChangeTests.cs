using System.Diagnostics;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>StackExchange.Redis subscribes to one channel and rediscovers the primary when a message arrives on it.</summary>
public sealed class LeaderChangeTests : GatewayTestBase
{
    private const string Subscribe = "SUBSCRIBE __Booksleeve_MasterChanged\r\n";

    [Fact]
    public void Only_subscribers_are_notified_of_a_leader_change()
    {
        var subscriber = Fixture.Connect();
        var former = Fixture.Connect();
        var other = Fixture.Connect();
        subscriber.Send(Subscribe);
        Assert.Equal("[subscribe, __Booksleeve_MasterChanged, 1]", subscriber.Read().ToString());
        former.Send(Subscribe + "UNSUBSCRIBE\r\n");
        Assert.Equal("[subscribe, __Booksleeve_MasterChanged, 1]", former.Read().ToString());
        Assert.Equal("[unsubscribe, __Booksleeve_MasterChanged, 0]", former.Read().ToString());

        for (var change = 1; change <= 3; change++)
        {
            Fixture.Replica.Leader = new ReplicaId((byte)(change % 3));
            subscriber.Expect("*3\r\n$7\r\nmessage\r\n$26\r\n__Booksleeve_MasterChanged\r\n$1\r\n*\r\n");
        }

        Assert.Equal("[pong, ]", subscriber.Do("PING"));
        Assert.Equal("PONG", former.Do("PING"));
        Assert.Equal("PONG", other.Do("PING"));
    }

    /// <summary>With RESP3, one connection carries both replies and messages.</summary>
    [Fact]
    public void Notification_arrives_between_replies()
    {
        var client = Fixture.Connect();
        client.Do("HELLO", "3");
        client.Send(Subscribe);
        client.Expect(">3\r\n$9\r\nsubscribe\r\n$26\r\n__Booksleeve_MasterChanged\r\n:1\r\n");
        Fixture.Replica.Leader = new ReplicaId(1);
        var messages = 0;
        for (var since = Stopwatch.StartNew(); messages == 0;)
        {
            Assert.True(since.Elapsed < RawClient.Timeout, "No notification has arrived.");
            client.Send("PING\r\nECHO x\r\n");
            for (var replies = 0; replies < 2;)
            {
                var value = client.Read().ToString();
                if (value == "[message, __Booksleeve_MasterChanged, *]")
                    messages++;
                else
                    Assert.Equal(replies++ == 0 ? "PONG" : "x", value);
            }
        }

        Assert.Equal(1, messages);
    }
}
