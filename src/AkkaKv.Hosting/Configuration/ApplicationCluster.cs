using Akka.Actor;
using Akka.Configuration;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Inspects an embedding application's Akka.NET configuration for a cluster of its own, in which the store is a guest.</summary>
internal static class ApplicationCluster
{
    private const string DefaultTransport = "akka.remote.dot-netty.tcp";

    /// <summary>Returns whether the application forms its cluster itself.</summary>
    public static bool Exists(Config application, KeyValueStoreOptions options) =>
        options.UseApplicationCluster || HasOwnSeedNodes(application, options) || UsesClusterBootstrap(application);

    /// <summary>Rejects certificates that would protect replication while the cluster's own traffic stays unencrypted.</summary>
    /// <exception cref="ConfigurationProblemException">The store has certificates, and the application's transport has no TLS.</exception>
    public static void RequireMatchingTransport(Config application, KeyValueStoreOptions options)
    {
        var usesDefault = application.GetStringList("akka.remote.enabled-transports", [DefaultTransport]).Contains(DefaultTransport);
        if (options.UsesPeerTls && usesDefault && !application.GetBoolean($"{DefaultTransport}.enable-ssl"))
        {
            throw ConfigurationProblemException.ForKey(
                "akkakv.tls",
                "the servers have certificates, but the application's Akka.NET cluster uses plain TCP. "
                + $"Turn on {DefaultTransport}.enable-ssl, or set insecure-cluster = on to use the certificates for clients only");
        }
    }

    /// <summary>
    /// Seed nodes that only repeat the servers' cluster ports do not count if the application sets no port itself. Such an application
    /// relies on the store to configure remoting.
    /// </summary>
    private static bool HasOwnSeedNodes(Config application, KeyValueStoreOptions options) =>
        application.GetStringList("akka.cluster.seed-nodes", []).Select(Address.Parse).Any(seed =>
            application.HasPath($"{DefaultTransport}.port") || !AkkaConfigFactory.AddressesOf(options, seed.System).Contains(seed));

    private static bool UsesClusterBootstrap(Config application) =>
        application.HasPath("akka.management.cluster.bootstrap")
        || application.GetStringList("akka.extensions", []).Any(type => type.Contains("ClusterBootstrap", StringComparison.Ordinal));
}
