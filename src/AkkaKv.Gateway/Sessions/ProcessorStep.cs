namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// What a <see cref="CommandProcessor"/> needs from its connection before it can advance. Where a step sends the replies, the connection
/// may set them aside instead, except in <see cref="Flush"/>, in <see cref="Close"/>, and before a blocking command waits.
/// </summary>
internal enum ProcessorStep
{
    /// <summary>Nothing. <see cref="CommandProcessor.Advance"/> never returns this step.</summary>
    Continue,

    /// <summary>Send the replies and receive more input: no complete request is buffered.</summary>
    Receive,

    /// <summary>
    /// Receive input that has already arrived, so that its writes share a commit with the pending ones, and report it with
    /// <see cref="CommandProcessor.OnGathered"/>.
    /// </summary>
    Gather,

    /// <summary>Send the replies, and yield to other clients.</summary>
    Send,

    /// <summary>Like <see cref="Send"/>, but wait for the client to read all replies, because the command needs their memory.</summary>
    Flush,

    /// <summary>Wait for <see cref="ClientSignals.Resume"/>. Until then, the replica's thread may use the processor's buffers.</summary>
    Suspend,

    /// <summary>Call <see cref="CommandProcessor.RunSlowWork"/> on the thread pool.</summary>
    RunOnThreadPool,

    /// <summary>Send the replies, then wait as <see cref="ProcessorWaits.Current"/> describes, or until woken.</summary>
    Wait,

    /// <summary>Wait like <see cref="Wait"/>, but send nothing yet.</summary>
    Hold,

    /// <summary>Send the replies and close the connection.</summary>
    Close,
}
