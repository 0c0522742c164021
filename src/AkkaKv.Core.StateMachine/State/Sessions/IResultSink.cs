namespace AkkaKv.Core.State;

/// <summary>Receives the outcome of each request of an entry, in order, while the entry is applied.</summary>
internal interface IResultSink
{
    /// <summary>
    /// Reports the outcome of one request. Called on the replica's thread before the entry counts as applied. The sink must filter for its
    /// own requests and must not call back into the state.
    /// </summary>
    /// <param name="sessionId">The session; 0 for internal requests.</param>
    /// <param name="sequence">The sequence number within the session.</param>
    /// <param name="outcome">Whether the request was executed.</param>
    /// <param name="results">
    /// One immutable RESP3 reply for each command that was executed, now or earlier. If the <see cref="EntryBudget"/> was exhausted there
    /// are fewer replies than commands; the others are never executed under this sequence number.
    /// </param>
    /// <param name="work">The work charged to the <see cref="EntryBudget"/>; 0 if the request was not executed now.</param>
    void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work);

    /// <summary>Reports what a session's request has found in a store that evicts keys, before the request's outcome (rule R23).</summary>
    /// <param name="hasAddedData">True if it has executed a command that would wait if eviction were behind.</param>
    /// <param name="wasTurnedAway">True if it has stopped at a command that must wait.</param>
    void OnEvictionDemand(long sessionId, bool hasAddedData, bool wasTurnedAway)
    {
    }

    /// <summary>Returns the reply sink of a request that originated on this server, or null.</summary>
    IClientReplySink? OriginOf(long sessionId, long sequence) => null;
}
