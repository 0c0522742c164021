using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests that give way to others (rule R18), because they are long or likely to take long: they wait until those before them are
/// answered. They get their numbers then, so what is remembered of others does not wait for them.
/// </summary>
internal sealed class PatientRequests
{
    /// <summary>Who keeps others waiting for so long at a time has to rest afterwards.</summary>
    public static readonly TimeSpan LongTime = TimeSpan.FromMilliseconds(10);

    /// <summary>After one that was under way for longer, perhaps through a failover: all that wait must have their turn in time.</summary>
    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(150);

    private readonly Queue<PendingRequest> _waiting = new();

    /// <summary>How many are under way that are likely to take long: one at a time.</summary>
    private int _works;
    private Instant _restsUntil = new(long.MinValue / 2);
    private bool _hasRested;

    /// <summary>When the one began that was just answered; null when its rest is settled.</summary>
    private Instant? _answeredBegan;
    private bool _haveOthersWritten;

    /// <summary>How many wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>Bytes of those that are under way.</summary>
    public long Bytes { get; private set; }

    /// <summary>When the first one has waited too long.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var first) ? first.Deadline : Instant.Never;

    /// <summary>When the next one may begin; never while others have to be answered first.</summary>
    public Instant NextTurn => Count > 0 && MayBegin ? _restsUntil : Instant.Never;

    private bool MayBegin => _works == 0 && Bytes < Limits.ForwardedBytesInFlightMax;

    public void Add(PendingRequest request) => _waiting.Enqueue(request);

    /// <summary>The next one, if it may begin.</summary>
    public bool TryBegin(Instant now, [NotNullWhen(true)] out PendingRequest? request)
    {
        request = null;
        RestForOthers(now);
        if (now < _restsUntil || !MayBegin || !_waiting.TryDequeue(out request)) return false;
        request.Began = now;
        Bytes += request.Length;
        _works += request.Request.GivesWay ? 1 : 0;
        _hasRested = false;
        return true;
    }

    /// <summary>One that has begun is answered.</summary>
    public void End(PendingRequest request)
    {
        Bytes -= request.Length;
        _works -= request.Request.GivesWay ? 1 : 0;
        _answeredBegan = request.Began;
    }

    /// <summary>A client's request was applied that did not come from this line.</summary>
    public void OnOtherWrite() => _haveOthersWritten = true;

    /// <summary>The next one does not begin before that. It rests once: where all takes long, it would have no turn.</summary>
    public void Rest(Instant until)
    {
        if (!_hasRested) _restsUntil = until;
        _hasRested = true;
    }

    /// <summary>Takes those out that wait and are as described.</summary>
    public List<PendingRequest> TakeOut(Predicate<PendingRequest> match)
    {
        var taken = new List<PendingRequest>();
        for (var left = Count; left > 0; left--)
        {
            var request = _waiting.Dequeue();
            if (match(request)) taken.Add(request);
            else _waiting.Enqueue(request);
        }

        return taken;
    }

    /// <summary>
    /// Those who waited behind a long request have networks and disks to themselves for as long. Otherwise each of them would get one write
    /// through for each long one. Who writes alone does not rest.
    /// </summary>
    private void RestForOthers(Instant now)
    {
        if (_answeredBegan is not { } began) return;
        var took = now - began;
        var until = now + (took < RestMax ? took : RestMax);
        if (_haveOthersWritten && took >= LongTime && _restsUntil < until) (_restsUntil, _hasRested) = (until, true);
        (_answeredBegan, _haveOthersWritten) = (null, false);
    }
}

/// <summary>What a client has submitted and not been told of.</summary>
internal sealed class PendingRequest(ClientRequest request, Instant deadline)
{
    public ClientRequest Request { get; } = request;

    public Instant Deadline { get; } = deadline;

    public int Length => Request.Commands.Length;

    /// <summary>It gives way to others.</summary>
    public bool IsPatient => Request.GivesWay || Length > Limits.ShortRequestBytesMax;

    /// <summary>When it had its turn, if it gives way.</summary>
    public Instant Began { get; set; }

    public bool Sent { get; set; }

    public Instant SentAt { get; set; }

    /// <summary>How much was under way when it was first sent to this leader, itself included.</summary>
    public long BytesUnderWay { get; set; }

    /// <summary>How often it was sent to this leader again.</summary>
    public int Retries { get; set; }

    /// <summary>The turn of sending in which it was sent: it counts as under way in no other.</summary>
    public int Turn { get; set; }
}
