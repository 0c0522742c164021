using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>How to reach a running source. <see cref="ToString"/> never includes the password.</summary>
/// <param name="Timeout">How long the source may be silent before the link counts as dead.</param>
internal sealed record SourceAddress(ServerAddress Server, string? User, string? Password, TimeSpan Timeout)
{
    public override string ToString() => Server.ToString();
}
