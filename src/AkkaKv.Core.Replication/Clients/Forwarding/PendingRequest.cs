namespace AkkaKv.Core.Replication;

/// <summary>A client request that has no reply yet.</summary>
internal sealed class PendingRequest(ClientRequest request, Instant deadline)
{
    public ClientRequest Request { get; } = request;

    public Instant Deadline { get; } = deadline;

    public int Length => Request.Commands.Length;

    /// <summary>Whether the request goes through the <see cref="LowPriorityQueue"/>.</summary>
    public bool IsLowPriority { get; init; }

    /// <summary>Whether the request comes from the <see cref="LargeCommandScheduler"/>.</summary>
    public bool IsLarge { get; init; }

    public bool Sent { get; set; }

    public Instant SentAt { get; set; }

    /// <summary>The bytes in flight, including this request, when it was first sent to the current leader.</summary>
    public long BytesInFlight { get; set; }

    /// <summary>The number of retransmissions to the current leader.</summary>
    public int Retries { get; set; }

    /// <summary>The send round in which the request was last sent. It counts as in flight only in that round.</summary>
    public int SendRound { get; set; }
}
