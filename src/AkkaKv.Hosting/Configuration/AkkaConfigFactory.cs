using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using AkkaKv.Actors;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Builds a server's Akka.NET configuration.</summary>
internal static class AkkaConfigFactory
{
    /// <summary>
    /// Overrides <see cref="ForOwnCluster"/> for a local actor system. These serializers need the cluster provider, and a local system
    /// serializes nothing.
    /// </summary>
    public const string WithoutCluster = """
        akka.actor {
          provider = local
          serializers.akka-cluster = "AkkaKv.Actors.RefusingSerializer, AkkaKv.Actors"
          serializers.akka-containers = "AkkaKv.Actors.RefusingSerializer, AkkaKv.Actors"
          serializers.akka-singleton = "AkkaKv.Actors.RefusingSerializer, AkkaKv.Actors"
        }
        """;

    /// <summary>
    /// Returns the configuration for a cluster that the servers form themselves. In order of precedence: the addresses from
    /// <c>akkakv.servers</c>, the application's settings, the user's <c>akka</c> section, and <c>hocon/akka.conf</c>.
    /// </summary>
    public static Config ForOwnCluster(KeyValueStoreOptions options, Config application, bool mayLead = true) => WithRoles(
        Fixed(options).WithFallback(application).WithFallback(options.AkkaConfig).WithFallback(LoadEmbedded("akka.conf")),
        mayLead ? [SingletonPlacement.InOwnCluster.Role] : []);

    /// <summary>Returns the application's configuration with the store's role and dispatcher, and the user's <c>akka</c> section.</summary>
    public static Config ForApplicationCluster(KeyValueStoreOptions options, Config application, bool mayLead = true) => WithRoles(
        application.WithFallback(options.AkkaConfig).WithFallback(Extract(LoadEmbedded("akka.conf"), ReplicationThread.Dispatcher)),
        mayLead ? [SingletonPlacement.InApplicationCluster.Role] : []);

    /// <summary>Returns the Akka.NET addresses of all servers, sorted by ordinal.</summary>
    /// <param name="options">The options that list the servers.</param>
    /// <param name="system">The name of the actor system, which is the same on every server.</param>
    public static ImmutableArray<Address> AddressesOf(KeyValueStoreOptions options, string system) =>
        [.. options.Roster.Members.Select(RosterAddress.ToPeer).OfType<PeerAddress>().Select(server => server.In(system))];

    /// <summary>Parses one of the <c>hocon/</c> files that are embedded in this assembly.</summary>
    public static Config LoadEmbedded(string name) => ConfigurationFactory.ParseString(ReadEmbeddedText(name));

    /// <summary>Returns the text of an embedded <c>hocon/</c> file.</summary>
    public static string ReadEmbeddedText(string name) =>
        BoundedText.Read(typeof(AkkaConfigFactory).Assembly.GetManifestResourceStream(name)!, Encoding.UTF8).Text;

    /// <summary>
    /// Returns the settings that cannot be overridden. <see cref="JoinActor"/> supplies the seed nodes. <c>min-nr-of-members</c> is 1 so
    /// that the first member is up immediately. Otherwise two joining members could each consider itself the oldest, and the singleton
    /// manager of the one that yields would never start a singleton again. The serializer of stream references reads type names, and is
    /// disabled here because Akka.Hosting adds it to the application's settings, which override <c>akka.conf</c>.
    /// </summary>
    private static Config Fixed(KeyValueStoreOptions options)
    {
        var self = options.Self;
        var transport = options.UsesPeerTls ? "secure" : "dot-netty.tcp";
        var publicHost = self.BindHost is null ? "" : $"public-hostname = \"{self.Host}\"";
        return ConfigurationFactory.ParseString(string.Create(CultureInfo.InvariantCulture, $$"""
            akka.remote {
              enabled-transports = ["akka.remote.{{transport}}"]
              {{transport}} {
                hostname = "{{self.BindHost ?? self.Host}}"
                {{publicHost}}
                port = {{self.ClusterPort}}
              }
            }
            akka.cluster.seed-nodes = []
            akka.cluster.min-nr-of-members = 1
            akka.actor.serializers.akka-stream-ref = "{{typeof(RefusingSerializer).FullName}}, AkkaKv.Actors"
            """));
    }

    /// <summary>Adds roles to the configured ones, and the defaults of the singleton.</summary>
    private static Config WithRoles(Config config, string[] added)
    {
        var roles = config.GetStringList("akka.cluster.roles", []).Concat(added).Distinct().Select(name => $"\"{name}\"");
        return ConfigurationFactory.ParseString($"akka.cluster.roles = [{string.Join(", ", roles)}]")
            .WithFallback(config)
            .WithFallback(ClusterSingleton.DefaultConfig());
    }

    /// <summary>Returns a configuration that contains only the given path.</summary>
    private static Config Extract(Config config, string path) =>
        Enumerable.Reverse(path.Split('.')).Aggregate(config.GetConfig(path), (inner, key) => inner.Root.AtKey(key));
}
