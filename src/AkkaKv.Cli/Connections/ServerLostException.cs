namespace AkkaKv.Cli;

/// <summary>Thrown when no server is reachable, or the connection is lost before the reply arrives.</summary>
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
}
