using Akka.Configuration;
using AkkaKv.Core;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>Settings and public members that were renamed also work under their released names.</summary>
public sealed class FormerNamesTests
{
    [Theory]
    [InlineData("log-retention")]
    [InlineData("log-kept")]
    public void Log_retention_is_read_under_either_name(string key) => Assert.Equal(3L << 30, Parse($"{key} = 3GiB").LogRetention);

    [Theory]
    [InlineData("ca-file")]
    [InlineData("authority-file")]
    public void CA_file_is_read_under_either_name(string key)
    {
        using var folder = new CertificateFolder();
        var (certificate, privateKey) = folder.Write("server");

        var options = Parse($$""""
            tls.certificate-file = """{{certificate}}"""
            tls.key-file = """{{privateKey}}"""
            tls.{{key}} = """{{folder.AuthorityFile}}"""
            """");

        Assert.Equal(folder.AuthorityFile, options.Tls.CaFile);
    }

    [Theory]
    [InlineData("log-retention", "log-kept", "0")]
    [InlineData("tls.ca-file", "tls.authority-file", "\"\"")]
    public void Setting_both_names_is_an_error_that_names_both(string key, string formerKey, string value) => Assert.Equal(
        $"test: akkakv.{key}: its former name akkakv.{formerKey} is also set; remove one of the two",
        ErrorOf($"{key} = {value}\n{formerKey} = {value}"));

    [Theory]
    [InlineData("log-retention", "plenty")]
    [InlineData("log-kept", "plenty")]
    [InlineData("log-kept", "2048GiB")]
    public void Invalid_value_is_reported_under_the_name_that_the_file_uses(string key, string value) =>
        Assert.StartsWith($"test: akkakv.{key}: ", ErrorOf($"{key} = {value}"), StringComparison.Ordinal);

    [Fact]
    public void Former_option_properties_read_and_write_the_current_ones()
    {
        var akka = ConfigurationFactory.ParseString("akka.loglevel = DEBUG");

        var options = Parse("") with { LogKept = 7, Engine = akka, Tls = new TlsOptions { AuthorityFile = "ca.pem" } };

        Assert.Equal((7, 7), (options.LogRetention, options.LogKept));
        Assert.Equal(("ca.pem", "ca.pem"), (options.Tls.CaFile, options.Tls.AuthorityFile));
        Assert.Same(akka, options.AkkaConfig);
        Assert.Same(akka, options.Engine);
    }

    [Fact]
    public void Former_members_return_the_same_results_as_the_current_ones()
    {
        var server = new ServerEndpoint(1, "::1", 4051, 7001) { HttpHost = "127.0.0.1", HttpPort = 8001 };
        using var store = new KeyValueStore(Parse("").For(1));

        Assert.Equal(("[::1]:7001", "[::1]:7001"), (server.FormatAddress(7001), server.Place(7001)));
        Assert.Equal(("127.0.0.1:8001", "127.0.0.1:8001"), (server.HttpAddress, server.HttpPlace));
        Assert.Equal(server.ResolveEndpoint(7001), server.Listening(7001));
        Assert.Equal(store.ReadStatistics(), store.Look());
    }

    [Fact]
    public void Slot_is_the_same_as_Ordinal()
    {
        var epoch = new Epoch(Round: 1, Slot: 2, Nonce: 3);

        Assert.Equal((2, 2), (new ReplicaId(Slot: 2).Ordinal, epoch.Ordinal));
        Assert.Equal(new ReplicaId { Slot = 4 }, new ReplicaId { Ordinal = 4 });
        Assert.Equal(epoch with { Slot = 4 }, epoch with { Ordinal = 4 });
        Assert.All(Parse("").Servers, server => Assert.Equal(server.Ordinal, server.Slot));
    }

    private static KeyValueStoreOptions Parse(string settings) => SettingsReader.Parse(Sample.With(settings), "test");

    private static string ErrorOf(string settings) => Assert.Throws<ConfigurationProblemException>(() => Parse(settings)).Message;
}
