using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Heartbeats renew the read leases, so they must not queue behind client data.</summary>
public sealed class HeartbeatTests
{
    /// <summary>A lease lasts 400 ms, and several heartbeats have to arrive while it does.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(5);

    [Fact]
    public void A_heartbeat_does_not_wait_for_a_large_value_on_its_way_to_a_busy_server()
    {
        var places = StreamServer.Places(2);
        using var speaker = new StreamServer(0, places);
        using var busy = new StreamServer(1, places);
        speaker.Reach(busy);

        // While the peer reads quickly, its kernel grows the receive buffer.
        for (var i = 1; i <= 5; i++)
        {
            speaker.Say(1, Mail.Bulk(speaker.Id, i, Limits.ValueBytesMax));
            Assert.Equal(i, busy.Hear());
        }

        // Time is counted in the peer's work steps, so that pauses of this machine do not matter.
        busy.Work(Turn);
        speaker.Say(1, Mail.Bulk(speaker.Id, 1000, Limits.ValueBytesMax));
        var waits = new List<TimeSpan>();
        for (var heard = 0; heard != 1000;)
        {
            var said = busy.Turns;
            speaker.Say(1, Mail.Small(speaker.Id, 10));
            heard = busy.Hear();
            waits.Add((busy.Turns - said) * Turn);
        }

        // Check the median, because this machine may delay any single heartbeat.
        Assert.InRange(waits.Order().ElementAt(waits.Count / 2), TimeSpan.Zero, WaitMax);
    }
}
