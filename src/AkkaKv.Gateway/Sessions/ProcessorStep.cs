namespace AkkaKv.Gateway.Sessions;

/// <summary>What a <see cref="CommandProcessor"/> needs from its connection before it can advance.</summary>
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

/// <summary>Why a command waits.</summary>
internal enum WaitReason : byte
{
    None,

    /// <summary>The command blocks on keys, or on a condition such as that of WAIT.</summary>
    Command,

    /// <summary>CLIENT PAUSE delays the command.</summary>
    Pause,

    /// <summary>Invalidation messages must precede the reply.</summary>
    Invalidations,

    /// <summary>Earlier pub/sub messages must arrive first.</summary>
    Messages,

    /// <summary>The command's slot is changing its owner.</summary>
    Slot,

    /// <summary>The command's search index or vector graph is being built or updated, or a shard cannot answer yet.</summary>
    Index,

    /// <summary>The change that the command reads is being written to the local disk.</summary>
    Disk,

    /// <summary>The command waits for a reservation of the memory for clients.</summary>
    Memory,
}
