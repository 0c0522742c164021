using AkkaKv.Core;
using AkkaKv.Gateway.Replies;

namespace AkkaKv.Hosting;

/// <summary>The store did not do what it was asked, or not surely.</summary>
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

    /// <summary>It may take effect or not, at most once: read before you write again. Otherwise it certainly has none.</summary>
    public bool IsUncertain { get; }

    /// <summary>It has no effect, and may succeed a little later.</summary>
    public bool IsTransient { get; }
}
