using System.Collections.Immutable;
using System.Net.Sockets;

namespace AkkaKv.Hosting;

/// <summary>
/// Tries the ports that a member takes only from its configuration (see <see cref="OwnAddress"/>). It has run without them, so one that
/// cannot be bound must neither stop it nor enter the roster.
/// </summary>
internal static class OwnPortProbe
{
    /// <summary>Returns the options without the ports that cannot be bound now.</summary>
    public static KeyValueStoreOptions Apply(KeyValueStoreOptions options)
    {
        if (options.OwnAddress is not { Listed: var listed }) return options;
        var (self, unusable) = (options.Self, ImmutableDictionary<int, string>.Empty);
        foreach (var port in self.Ports.Except(listed.Ports))
        {
            if (FindProblem(self, port) is { } problem) unusable = unusable.Add(port, $"Port {port} cannot be bound: {problem}");
        }

        return options with { UnusablePorts = unusable };
    }

    private static string? FindProblem(ServerEndpoint self, int port)
    {
        try
        {
            using var listener = new TcpListener(self.ResolveEndpoint(port));
            listener.Start();
            return null;
        }
        catch (Exception problem) when (problem is SocketException or ConfigurationProblemException)
        {
            return problem.Message;
        }
    }
}
