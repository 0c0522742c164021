using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// What the thread that applies entries is working on: a command of the log, or else an index. The default is neither. Another thread may
/// take it at any time, for diagnosis. Two equal samples show that one step has lasted from the first to the second.
/// </summary>
internal readonly record struct RunningStep
{
    public Operation? Command { get; init; }

    public CommandPosition Position { get; init; }

    /// <summary>The limits of a large command; null for any other step.</summary>
    public LargeCommandLimits? Limits { get; init; }

    /// <summary>The name of the index whose documents are being read outside any command.</summary>
    public byte[]? Index { get; init; }

    /// <summary>Tells the steps of one <see cref="Index"/> apart.</summary>
    public long Slice { get; init; }

    /// <summary>True if the store can do without this step: the command can be skipped, or the index dropped.</summary>
    public bool IsAvoidable => Command is null ? Index is not null : SkippedCommands.MaySkip(Command);
}
