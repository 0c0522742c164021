using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Builds a server's Akka.NET configuration. In order of precedence: the addresses from <c>akkakv.servers</c>, the application's settings,
/// the user's <c>akka</c> section, and <c>hocon/akka.conf</c>.
/// </summary>
internal static class AkkaConfigFactory
{
    /// <summary>Returns the Akka.NET addresses of all servers, in slot order.</summary>
    /// <param name="options">The options that list the servers.</param>
    /// <param name="system">The name of the actor system, which is the same on every server.</param>
    public static ImmutableArray<Address> AddressesOf(KeyValueStoreOptions options, string system) =>
        [.. options.Servers.Select(server => Address.Parse($"akka.tcp://{system}@{server.FormatAddress(server.ClusterPort)}"))];

    /// <summary>
    /// Returns the settings that cannot be overridden. <c>min-nr-of-members</c> is 1 so that the founder is up immediately. Otherwise two
    /// joining members could each consider itself the oldest, and the singleton manager of the one that yields would never start a leader
    /// again. <see cref="Actors.MembershipActor"/> waits for a majority instead.
    /// </summary>
    public static Config Fixed(KeyValueStoreOptions options)
    {
        // "any" is a placeholder. The downing provider substitutes the name of its own actor system.
        var servers = string.Join(", ", AddressesOf(options, "any").Select(address => $"\"{address}\""));
        var self = options.Self;
        var transport = options.UsesPeerTls ? "secure" : "dot-netty.tcp";
        return ConfigurationFactory.ParseString(string.Create(CultureInfo.InvariantCulture, $$"""
            akka.remote {
              enabled-transports = ["akka.remote.{{transport}}"]
              {{transport}} {
                hostname = "{{self.Host}}"
                port = {{self.ClusterPort}}
              }
            }
            akka.cluster.seed-nodes = []
            akka.cluster.min-nr-of-members = 1
            akkakv {
              servers = [{{servers}}]
              server-ids = [{{string.Join(", ", options.Servers.Select(server => server.Id))}}]
              down-after = {{options.DownAfter.TotalMilliseconds}}ms
            }
            """));
    }

    /// <summary>Returns the settings that an application may override.</summary>
    public static Config Defaults(KeyValueStoreOptions options) => options.AkkaConfig.WithFallback(LoadEmbedded("akka.conf"));

    /// <summary>Parses one of the <c>hocon/</c> files that are embedded in this assembly.</summary>
    public static Config LoadEmbedded(string name) => ConfigurationFactory.ParseString(ReadEmbeddedText(name));

    /// <summary>Returns the text of an embedded <c>hocon/</c> file.</summary>
    public static string ReadEmbeddedText(string name)
    {
        using var reader = new StreamReader(typeof(AkkaConfigFactory).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
