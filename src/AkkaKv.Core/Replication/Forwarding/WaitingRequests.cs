namespace AkkaKv.Core.Replication;

/// <summary>A queue of requests that have no deadline until they leave it, because the ones before them may take long.</summary>
internal sealed class WaitingRequests
{
    private readonly Queue<ClientRequest> _requests = new();

    public int Count => _requests.Count;

    public long Bytes { get; private set; }

    public void Add(ClientRequest request)
    {
        _requests.Enqueue(request);
        Bytes += request.Commands.Length;
    }

    public ClientRequest Take()
    {
        var request = _requests.Dequeue();
        Bytes -= request.Commands.Length;
        return request;
    }

    /// <summary>Refuses the requests that match and have not been sent, and returns their number.</summary>
    public int Refuse(Predicate<ClientRequest> match, ReplyStatus status)
    {
        var before = Count;
        for (var left = before; left > 0; left--)
        {
            var request = Take();
            if (match(request)) request.Sink.OnReply(new ClientReply(status, default));
            else Add(request);
        }

        return before - Count;
    }

    /// <summary>Refuses all requests if the status of the one before them shows that the cluster is unavailable.</summary>
    public void RefuseAllIfUnavailable(ReplyStatus status)
    {
        if (status is ReplyStatus.Uncertain or ReplyStatus.TryAgain or ReplyStatus.NoReplicas)
            Refuse(static _ => true, status == ReplyStatus.NoReplicas ? status : ReplyStatus.TryAgain);
    }
}
