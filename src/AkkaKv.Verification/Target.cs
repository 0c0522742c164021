namespace AkkaKv.Verification;

/// <summary>A server that clients can ask.</summary>
/// <param name="Id">Names it to people.</param>
/// <param name="Host">Where it is.</param>
/// <param name="ClientPort">Where clients connect.</param>
public sealed record Target(int Id, string Host, int ClientPort)
{
    /// <summary>The AUTH command that starts each connection; null for no authentication.</summary>
    public string[]? AuthCommand { get; init; }

    /// <summary>Makes a connection to this host a secret one; null for plain TCP.</summary>
    public Func<Stream, string, CancellationToken, Task<Stream>>? Secure { get; init; }
}
