using System.Net;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Polling;
using AkkaKv.TestSupport;

namespace AkkaKv.Actors.Tests.Trust;

/// <summary>With certificates, servers exchange messages only with authenticated peers.</summary>
public sealed class SecureStreamTests : IDisposable
{
    private readonly CertificateFolder _certificates = new();
    private readonly CertificateFolder _others = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _others.Dispose();
    }

    [Fact]
    public void Mail_of_all_sizes_arrives_in_its_order_and_flows_again_when_a_server_is_back()
    {
        var places = StreamServer.Places(2);
        var certificate = CertificateOf(_certificates);
        using var speaker = new StreamServer(0, places, certificate);
        for (var life = 0; life < 2; life++)
        {
            using var listener = new StreamServer(1, places, certificate);
            speaker.Reach(listener);
            for (var i = 10; i < 40; i++)
                speaker.Say(1, Mail.Bulk(speaker.Id, i, i % 10 == 0 ? 3_000_000 : i * 1000));
            for (var i = 10; i < 40; i++)
                Assert.Equal(i, listener.Hear());
            listener.Reach(speaker);
        }
    }

    [Theory]
    [InlineData("expired", "NotTimeValid")]
    [InlineData("from another CA", "errors in the certificate chain")]
    [InlineData("for another host", "a certificate for another host")]
    [InlineData("none", "did not authenticate as a server of this cluster")]
    public void Who_cannot_prove_to_be_the_server_that_he_says_is_complained_of_once_and_not_heard(string certificate, string complaint)
    {
        var places = StreamServer.Places(3);
        using var listener = new StreamServer(1, places, CertificateOf(_certificates));
        using var speaker = new StreamServer(0, places, certificate switch
        {
            "expired" => CertificateOf(_certificates, isExpired: true),
            "from another CA" => new PeerCertificate(
                new ServerCertificate(_others.Write("b").Certificate, _others.At("b.key"), _certificates.AuthorityFile), ["127.0.0.1"]),
            "for another host" => CertificateOf(_certificates, IPAddress.Parse("127.0.0.9")),
            _ => null,
        });

        SpeakUntil(speaker, () => listener.Log.Lines.Length > 0);
        var enough = Environment.TickCount64 + 1200; // Long enough for one more attempt.
        SpeakUntil(speaker, () => Environment.TickCount64 > enough);

        Assert.Contains(complaint, Assert.Single(listener.Log.Lines), StringComparison.Ordinal);
        Assert.InRange(speaker.Log.Lines.Length, 0, 1);
        Assert.Equal(0, listener.Heard);

        using var good = new StreamServer(2, places, CertificateOf(_certificates));
        good.Reach(listener);
    }

    [Fact]
    public void A_server_that_cannot_prove_who_it_is_gets_no_mail()
    {
        var places = StreamServer.Places(2);
        using var listener = new StreamServer(1, places, CertificateOf(_certificates, isExpired: true));
        using var speaker = new StreamServer(0, places, CertificateOf(_certificates));
        SpeakUntil(speaker, () => speaker.Log.Lines.Length > 0);
        Assert.Contains("is not trusted", Assert.Single(speaker.Log.Lines), StringComparison.Ordinal);
        Assert.Equal(0, listener.Heard);
    }

    private static void SpeakUntil(StreamServer speaker, Func<bool> condition) => speaker.CallUntil(1, () =>
    {
        speaker.Say(1, Mail.Small(speaker.Id, 7));
        return condition();
    });

    private static PeerCertificate CertificateOf(CertificateFolder folder, IPAddress? address = null, bool isExpired = false)
    {
        var (certificate, key) = folder.Write($"{Guid.NewGuid()}", isExpired: isExpired, address: address);
        return new PeerCertificate(new ServerCertificate(certificate, key, folder.AuthorityFile), ["127.0.0.1"]);
    }
}
