using AkkaKv.Gateway.Figures;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>The loops of one gateway.</summary>
internal sealed class ClientLoops
{
    private readonly ClientLoop[] _loops;

    public IReadOnlyList<ClientLoop> All => _loops;

    /// <summary>Starts so many threads.</summary>
    public ClientLoops(int count, bool isPortable)
    {
        _loops = new ClientLoop[count];
        for (var i = 0; i < count; i++)
            _loops[i] = new ClientLoop($"clients-{i + 1}", isPortable);
    }

    /// <summary>The one with the fewest members: members stay where they begin.</summary>
    public ClientLoop Idlest()
    {
        var idlest = _loops[0];
        foreach (var loop in _loops)
        {
            if (loop.Load < idlest.Load)
                idlest = loop;
        }

        return idlest;
    }

    /// <summary>Ends each thread when its last member has left.</summary>
    public void Stop()
    {
        foreach (var loop in _loops)
            loop.Dispose();
    }
}

/// <summary>A loop on which clients are served.</summary>
internal sealed class ClientLoop : EventLoop
{
    /// <summary>Bytes that are sent in one round: fast clients with long replies would keep the others waiting.</summary>
    private const int SentOfRoundMax = 1024 * 1024;

    /// <summary>What a session may send in any case.</summary>
    private const int SentOfTurnMin = 64 * 1024;

    private volatile LoopFigures _figures = new();
    private long _round;
    private int _sentOfRound;

    public ClientLoop(string name, bool isPortable = false)
        : base(name, isPortable)
    {
        Deliveries = new Deliveries(this);
        Arrivals = new Arrivals(Lookahead);
    }

    /// <summary>What sessions write replies with.</summary>
    public ReplyPool Replies { get; } = new();

    /// <summary>What sessions look ahead with.</summary>
    public Lookahead Lookahead { get; } = new();

    /// <summary>Sessions that have input to go on with.</summary>
    public Arrivals Arrivals { get; }

    /// <summary>Sessions that have messages to send.</summary>
    public Deliveries Deliveries { get; }

    /// <summary>What its members did.</summary>
    public LoopFigures Figures => _figures;

    /// <summary>Bytes that a session may send in its turn. Many with long replies together keep the others waiting briefly, too.</summary>
    public int MaySend()
    {
        if (_round != Rounds)
            (_round, _sentOfRound) = (Rounds, 0);
        return Math.Max(SentOfTurnMin, SentOfRoundMax - _sentOfRound);
    }

    /// <summary>A session has sent so many bytes.</summary>
    public void CountSent(int bytes)
    {
        _sentOfRound += bytes;
        _figures.BytesSent += bytes;
    }

    /// <summary>Begins to count anew. Callable from any thread.</summary>
    public void ResetFigures() => _figures = new LoopFigures();

    /// <inheritdoc/>
    protected override void AfterEvents() => Arrivals.Serve();

    /// <inheritdoc/>
    protected override void OnEnd() => Replies.Dispose();
}
