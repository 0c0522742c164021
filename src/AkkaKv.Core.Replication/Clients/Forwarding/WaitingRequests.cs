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

    /// <summary>Removes and returns the requests that match.</summary>
    public List<ClientRequest> RemoveWhere(Predicate<ClientRequest> match)
    {
        var removed = new List<ClientRequest>();
        for (var left = Count; left > 0; left--)
        {
            var request = Take();
            if (match(request)) removed.Add(request);
            else Add(request);
        }

        return removed;
    }

    /// <summary>Refuses the requests that match, and returns their number.</summary>
    public int Refuse(Predicate<ClientRequest> match, ReplyStatus status)
    {
        var refused = RemoveWhere(match);
        foreach (var request in refused) request.Sink.OnReply(new ClientReply(status, default));
        return refused.Count;
    }

    /// <summary>Refuses all requests if the status of the one before them shows that the cluster is unavailable.</summary>
    public void RefuseAllIfUnavailable(ReplyStatus status)
    {
        if (status is ReplyStatus.Uncertain or ReplyStatus.TryAgain or ReplyStatus.NoReplicas)
            Refuse(static _ => true, status == ReplyStatus.NoReplicas ? status : ReplyStatus.TryAgain);
    }
}
