namespace AkkaKv.RespClient;

/// <summary>Thrown when a server is unreachable or cannot be used, or the connection is lost before the reply arrives.</summary>
internal sealed class ServerLostException : Exception
{
    public ServerLostException()
    {
    }

    public ServerLostException(string message)
        : base(message)
    {
    }

    public ServerLostException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The reason why the last connection attempt failed; null if an established connection was lost.</summary>
    public string? Reason { get; init; }

    /// <inheritdoc cref="ServerFailure.IsAbsent"/>
    public bool IsAbsent { get; init; }
}
