using AkkaKv.Hosting;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands.Import;

/// <summary>How to reach a running source. <see cref="ToString"/> never includes the password.</summary>
/// <param name="Timeout">How long the source may be silent before the link counts as dead.</param>
internal sealed record SourceAddress(ServerAddress Server, string? User, string? Password, TimeSpan Timeout)
{
    public static bool IsUrl(string source) => source.Contains("://", StringComparison.Ordinal);

    /// <param name="tls">The files for <c>rediss://</c>.</param>
    /// <exception cref="ConfigurationProblemException">The URL is invalid. The message does not repeat it.</exception>
    public static SourceAddress Parse(string url, Tls tls, TimeSpan timeout)
    {
        // An unescaped '/', '?' or '#' in a password ends the authority early, and a part of the password would be taken for the host.
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.Host.Length == 0
            || (uri.PathAndQuery + uri.Fragment).Contains('@', StringComparison.Ordinal)
            || uri.Scheme is not ("redis" or "rediss" or "valkey" or "valkeys" or "tcp"))
        {
            throw new ConfigurationProblemException(
                "The source URL is invalid. Use redis[s]://[user:password@]host[:port], and percent-encode the password.");
        }

        var isSecure = uri.Scheme is "rediss" or "valkeys";
        if (!isSecure && tls != new Tls())
            throw new ConfigurationProblemException("--source-cacert, --source-cert and --source-key need a rediss:// URL.");
        var (server, user, password) = ServerAddress.ParseUri(uri);
        return new SourceAddress(server with { Tls = isSecure ? tls : null }, user, password, timeout);
    }

    public override string ToString() => Server.ToString();
}
