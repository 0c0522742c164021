namespace AkkaKv.Gateway.Sessions;

/// <summary>The next action of a <see cref="ClientSession"/>.</summary>
internal enum SessionStep
{
    /// <summary>Continue with the next command: the current one has its reply or has joined the write batch.</summary>
    Next,

    /// <summary>Receive more input: no complete request is buffered.</summary>
    Receive,

    /// <summary>Submit the write batch first.</summary>
    Submit,

    /// <summary>Have the replica read the current command's key.</summary>
    ReadKeyOnReplica,

    /// <summary>Have the replica run the current read against the whole store.</summary>
    ReadStoreOnReplica,

    /// <summary>Run the current command on the thread pool, because it may be slow.</summary>
    RunOnThreadPool,

    /// <summary>Yield to other sessions, then continue the current command.</summary>
    Yield,

    /// <summary>Reserve a buffer on the thread pool before the current, large command is copied.</summary>
    ReserveBuffer,

    /// <summary>Wait for a key, other servers, invalidations or the end of a pause.</summary>
    Wait,

    /// <summary>Send the accumulated replies, and yield to other sessions.</summary>
    Send,

    /// <summary>Close the connection.</summary>
    Close,
}
