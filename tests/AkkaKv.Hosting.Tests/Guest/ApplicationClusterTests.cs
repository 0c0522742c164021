using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using AkkaKv.Hosting.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting.Tests.Guest;

public sealed class ApplicationClusterTests
{
    private static readonly KeyValueStoreOptions Options = SettingsReader.Parse(Sample.With(""), "test").For(1);

    [Theory]
    [InlineData("", false)]
    [InlineData("akka.cluster { roles = [backend], seed-nodes = [] }", false)]
    [InlineData("akka.remote.dot-netty.tcp.port = 4051", false)]
    [InlineData("""akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:4052"]""", false)]
    [InlineData("""akka { cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:4052"], remote.dot-netty.tcp.port = 4051 }""", true)]
    [InlineData("""akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:2552"]""", true)]
    [InlineData("akka.management.cluster.bootstrap.contact-point-discovery.service-name = shop", true)]
    [InlineData("""akka.extensions = ["Akka.Management.Cluster.Bootstrap.ClusterBootstrapProvider, Akka.Management"]""", true)]
    public void Seed_nodes_or_bootstrap_make_the_store_a_guest(string application, bool isGuest)
    {
        Assert.Equal(isGuest, ApplicationCluster.Exists(application, Options));
        Assert.True(ApplicationCluster.Exists(application, Options with { UseApplicationCluster = true }));
    }

    [Fact]
    public void Guest_adds_only_a_role_a_dispatcher_and_the_defaults_of_singletons()
    {
        Config application = "akka.cluster.roles = [backend]";
        var expected = application.WithFallback(Akka.Cluster.Tools.Singleton.ClusterSingleton.DefaultConfig());

        var config = AkkaConfigFactory.ForApplicationCluster(Options, application);

        Assert.Equal(["backend", "akkakv"], config.GetStringList("akka.cluster.roles"));
        var added = PathsOf(config.Root, "").Except(PathsOf(expected.Root, "")).ToList();
        Assert.NotEmpty(added);
        Assert.All(added, path => Assert.StartsWith(".akka.actor.replication-dispatcher.", path, StringComparison.Ordinal));
    }

    [Fact]
    public void Certificates_require_an_encrypted_transport()
    {
        var secure = Options with { Tls = new TlsOptions { CertificateFile = "server.pem" } };

        ApplicationCluster.RequireMatchingTransport("akka.remote.dot-netty.tcp.enable-ssl = on", secure);
        ApplicationCluster.RequireMatchingTransport(Config.Empty, secure with { InsecureCluster = true });
        var problem = Assert.Throws<ConfigurationProblemException>(() => ApplicationCluster.RequireMatchingTransport(Config.Empty, secure));

        Assert.Contains("akka.remote.dot-netty.tcp.enable-ssl", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Application_with_a_plain_transport_and_store_certificates_does_not_start()
    {
        using var folder = new CertificateFolder();
        var (certificate, key) = folder.Write("server");
        var options = EmbeddedServers.OptionsFor(folder.At("data")) with
        {
            UseApplicationCluster = true,
            Tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, CaFile = folder.AuthorityFile },
        };
        using var host = EmbeddedServers.Build(options);

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => host.StartAsync());

        Assert.Contains("akkakv.tls", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Custom_actor_ref_provider_is_kept()
    {
        const string provider = "Akka.Actor.LocalActorRefProvider, Akka, Culture=neutral";
        await using var services = new ServiceCollection()
            .AddAkka("shop", akka =>
            {
                DeferredConfig.Install(akka, config => config);
                akka.WithActorRefProvider(new ProviderSelection.Custom(provider));
            })
            .BuildServiceProvider();

        Assert.Equal(provider, services.GetRequiredService<ActorSystem>().Settings.ProviderClass);
    }

    private static IEnumerable<string> PathsOf(HoconValue value, string path) =>
        value.IsObject() ? value.GetObject().Items.SelectMany(item => PathsOf(item.Value, $"{path}.{item.Key}")) : [path];
}
