using AkkaKv.Resp;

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

    /// <summary>
    /// True if the write may or may not take effect (at most once), so read the key before retrying. If false, the operation had no effect,
    /// except that a script keeps the changes that it made before an error.
    /// </summary>
    public bool IsUncertain { get; private init; }

    /// <summary>True if the operation had no effect and a later retry may succeed.</summary>
    public bool IsTransient { get; private init; }

    /// <summary>Returns the exception for an error reply, classified by its prefix, such as TRYAGAIN or UNCERTAIN.</summary>
    public static KeyValueStoreException FromError(string error) => new(error)
    {
        IsUncertain = ErrorReplies.KindOf(error) is ErrorKind.Uncertain,
        IsTransient = ErrorReplies.KindOf(error) is ErrorKind.Transient or ErrorKind.ClusterDown,
    };
}
