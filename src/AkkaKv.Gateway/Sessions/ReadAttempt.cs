namespace AkkaKv.Gateway.Sessions;

/// <summary>What a read lacks. Only a read that needs <see cref="Nothing"/> has a reply, which may be an error.</summary>
internal enum ReadNeed : byte
{
    Nothing,

    /// <summary>The lease does not cover the read, so the replica must run <see cref="ReadExecutor.OnReplica"/>.</summary>
    Replica,

    /// <summary>The read has exceeded its budget, and needs the next <see cref="ExecutionTier"/>.</summary>
    NextTier,

    /// <summary>
    /// The read needs the limits of a large command, and more memory than <see cref="ReadAttempt.Bytes"/> unless that is 0. A transaction
    /// that cannot be pinned gets them in the log.
    /// </summary>
    LargeLimits,

    /// <summary>The cold values are too many to load in advance, so the read must load them by itself, as a large one.</summary>
    DeferredValues,

    /// <summary>A read of the change stream needs an allowance of <see cref="ReadAttempt.Bytes"/>.</summary>
    Allowance,

    /// <summary>The read has recorded its progress in its arguments, and must run again.</summary>
    AnotherPass,

    /// <summary>The read must wait for its <see cref="ReadAttempt.Reason"/>.</summary>
    Wait,
}

/// <summary>
/// The result of one attempt to read. An attempt acquires nothing, because it may be repeated under the lease. The
/// <see cref="CommandProcessor"/> acquires what the last one needs, and starts the read over.
/// </summary>
internal readonly record struct ReadAttempt(ReadNeed Need, long Bytes = 0, WaitReason Reason = WaitReason.None)
{
    public static ReadAttempt Done => default;

    public bool IsDone => Need == ReadNeed.Nothing;

    public static ReadAttempt WaitFor(WaitReason reason) => new(ReadNeed.Wait, Reason: reason);
}
