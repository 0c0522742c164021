namespace AkkaKv.Verification;

/// <summary>The address at which a workload's clients reach a server.</summary>
/// <param name="Id">The server's id, for messages.</param>
/// <param name="Host">The host name or address.</param>
/// <param name="ClientPort">The RESP port.</param>
internal sealed record ClientEndpoint(int Id, string Host, int ClientPort)
{
    /// <summary>The AUTH command that starts each connection; null for no authentication.</summary>
    public string[]? AuthCommand { get; init; }

    /// <summary>Performs the TLS handshake on a stream to the given host; null for plain TCP.</summary>
    public Func<Stream, string, CancellationToken, Task<Stream>>? StartTls { get; init; }
}
