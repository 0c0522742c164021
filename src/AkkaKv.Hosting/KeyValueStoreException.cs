using AkkaKv.Core;
using AkkaKv.Gateway.Replies;

namespace AkkaKv.Hosting;

/// <summary>An operation failed, or its outcome is unknown.</summary>
public sealed class KeyValueStoreException : Exception
{
    public KeyValueStoreException()
    {
    }

    public KeyValueStoreException(string message)
        : base(message)
    {
    }

    public KeyValueStoreException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    internal KeyValueStoreException(ReplyStatus status)
        : base(StatusErrors.For(status))
    {
        IsUncertain = status == ReplyStatus.Uncertain;
        IsTransient = status is ReplyStatus.Loading or ReplyStatus.TryAgain or ReplyStatus.NoReplicas or ReplyStatus.Busy
            or ReplyStatus.Diverged;
    }

    /// <summary>
    /// True if the write may or may not take effect (at most once), so read the key before retrying. If false, the operation had no effect.
    /// </summary>
    public bool IsUncertain { get; }

    /// <summary>True if the operation had no effect and a later retry may succeed.</summary>
    public bool IsTransient { get; }
}
