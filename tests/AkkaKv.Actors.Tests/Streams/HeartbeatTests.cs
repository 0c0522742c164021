using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Heartbeats renew the read leases, so they must not queue behind client data.</summary>
public sealed class HeartbeatTests
{
    /// <summary>A lease lasts 400 ms, and several heartbeats have to arrive while it does.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan WorkStep = TimeSpan.FromMilliseconds(5);

    [Fact]
    public void Heartbeat_does_not_wait_for_a_large_value_sent_to_a_busy_server()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        using var busy = new StreamServer(1, endpoints);
        sender.AwaitConnection(busy);

        // While the peer reads quickly, its kernel grows the receive buffer.
        for (var i = 1; i <= 5; i++)
        {
            sender.Send(1, NumberedMessages.Bulk(sender.Id, i, Limits.ValueBytesMax));
            Assert.Equal(i, busy.Receive());
        }

        // Time is counted in the peer's work steps, so that pauses of this machine do not matter.
        busy.KeepBusy(WorkStep);
        sender.Send(1, NumberedMessages.Bulk(sender.Id, 1000, Limits.ValueBytesMax));
        var waits = new List<TimeSpan>();
        for (var received = 0; received != 1000;)
        {
            var sent = busy.WorkSteps;
            sender.Send(1, NumberedMessages.Small(sender.Id, 10));
            received = busy.Receive();
            waits.Add((busy.WorkSteps - sent) * WorkStep);
        }

        // Check the median, because this machine may delay any single heartbeat.
        Assert.InRange(waits.Order().ElementAt(waits.Count / 2), TimeSpan.Zero, WaitMax);
    }
}
