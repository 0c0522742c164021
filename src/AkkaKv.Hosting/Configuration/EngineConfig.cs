using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// What the engine of one server is told: addresses from <c>akkakv.servers</c>, whatever else is said, and below what the application and
/// the user's own <c>akka</c> section say, <c>hocon/akka.conf</c>.
/// </summary>
internal static class EngineConfig
{
    /// <summary>The cluster addresses of all servers, written as the engine writes them.</summary>
    /// <param name="options">The servers.</param>
    /// <param name="system">The name of the actor system, the same on every server.</param>
    public static ImmutableArray<Address> AddressesOf(KeyValueStoreOptions options, string system) =>
        [.. options.Servers.Select(server => Address.Parse($"akka.tcp://{system}@{server.FormatAddress(server.ClusterPort)}"))];

    /// <summary>
    /// What nobody may change. A founder is a member at once: while all are still joining, two of them may each make itself the oldest, and
    /// the singleton manager of the one that yields never starts a leader again. <see cref="Actors.MembershipActor"/> waits for a majority.
    /// </summary>
    public static Config Fixed(KeyValueStoreOptions options)
    {
        // Who reads them puts the name of the system there that it is in.
        var servers = string.Join(", ", AddressesOf(options, "any").Select(address => $"\"{address}\""));
        var self = options.Self;
        var transport = options.AreServersSecure ? "secure" : "dot-netty.tcp";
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
              down-after = {{options.DownAfter.TotalMilliseconds}}ms
            }
            """));
    }

    /// <summary>What an application may say otherwise.</summary>
    public static Config Defaults(KeyValueStoreOptions options) => options.AkkaConfig.WithFallback(Shipped("akka.conf"));

    /// <summary>One of the files of <c>hocon/</c>, which are part of this assembly.</summary>
    public static Config Shipped(string name) => ConfigurationFactory.ParseString(TextOf(name));

    /// <summary>The same as it is written.</summary>
    public static string TextOf(string name)
    {
        using var reader = new StreamReader(typeof(EngineConfig).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
