using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>An event loop that serves clients.</summary>
internal sealed class ClientLoop : EventLoop, ILoopResources
{
    /// <summary>The send budget of one round, in bytes. Without it, fast clients with large replies would delay all others.</summary>
    private const int RoundSendBytesMax = 1024 * 1024;

    /// <summary>The bytes that a client may send in its time slice even when the round's budget is exhausted.</summary>
    private const int SliceSendBytesMin = 64 * 1024;

    private volatile LoopStatistics _statistics = new();
    private long _round;
    private int _sentInRound;

    public ClientLoop(string name, bool isPortable = false, TimeProvider? time = null)
        : base(name, isPortable, time)
    {
        Deliveries = new DeliveryScheduler(this);
        Batch = new ConnectionBatch(Lookahead);
    }

    /// <summary>The reply writers that the loop's clients share.</summary>
    public ReplyPool Replies { get; } = new();

    /// <summary>The prefetcher that the loop's clients share.</summary>
    public Lookahead Lookahead { get; } = new();

    /// <summary>The clients that received input in the current round.</summary>
    public ConnectionBatch Batch { get; }

    /// <summary>The clients that have messages to send.</summary>
    public DeliveryScheduler Deliveries { get; }

    /// <summary>The counters of the loop's clients.</summary>
    public LoopStatistics Statistics => _statistics;

    /// <summary>
    /// Returns the bytes that a client may send in its time slice. The budget is shared, so many clients with large replies also delay
    /// the others only briefly.
    /// </summary>
    public int GetSendBudget()
    {
        if (_round != Iterations)
        {
            _round = Iterations;
            _sentInRound = 0;
        }

        return Math.Max(SliceSendBytesMin, RoundSendBytesMax - _sentInRound);
    }

    /// <summary>Charges sent bytes to the round's budget and to the statistics.</summary>
    public void CountSent(int bytes)
    {
        _sentInRound += bytes;
        _statistics.BytesSent += bytes;
    }

    /// <summary>Resets the counters. Callable from any thread.</summary>
    public void ResetStatistics() => _statistics = new LoopStatistics();

    /// <inheritdoc/>
    protected override void OnBatchDispatched() => Batch.Run();

    /// <inheritdoc/>
    protected override void OnStopped() => Replies.Dispose();
}
