using System.Net;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core.Sharding;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Links;

/// <summary>With certificates, a link connects only the hosts that the directory lists.</summary>
public sealed class SecureLinkTests : IDisposable
{
    private static readonly IPAddress OtherHost = IPAddress.Parse("127.0.0.9");

    private readonly CertificateFolder _certificates = new();
    private readonly CertificateFolder _others = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _others.Dispose();
    }

    [Fact]
    public async Task Concurrent_calls_of_all_sizes_get_their_own_replies()
    {
        using LinkServer sender = new(Certificate("valid")), receiver = new(Certificate("valid"));
        LinkServer.Deploy(sender, receiver);
        var arguments = Enumerable.Range(0, 40).Select(static i => $"{i}".PadRight(i % 10 == 9 ? 3_000_000 : i * 1000, '.')).ToArray();

        Assert.Equal(arguments, await Task.WhenAll(arguments.Select(argument => sender.CallUntilRepliedAsync(1, argument))));
    }

    [Theory]
    [InlineData("for another host", "valid", "is for none of the hosts")]
    [InlineData("from another CA", "valid", "trust each other's certificates")]
    [InlineData("expired", "valid", "trust each other's certificates")]
    [InlineData("none", "valid", "the same TLS settings")]
    [InlineData("valid", "none", "the same TLS settings")]
    [InlineData("valid", "for another host", "RemoteCertificateNameMismatch")]
    [InlineData("valid", "from another CA", "certificate chain")]
    public async Task Link_is_refused_unless_both_certificates_are_valid(string ofSender, string ofReceiver, string cause)
    {
        using var receiver = new LinkServer(Certificate(ofReceiver));
        var attempts = 0;
        string line;
        do
        {
            // On a loaded machine the handshake may time out before it fails.
            using var sender = new LinkServer(Certificate(ofSender));
            LinkServer.Deploy(sender, receiver);
            Assert.Null(await sender.CallAsync(1, "x"));
            line = Assert.Single(sender.Log.Lines);
        }
        while (line.EndsWith("does not reply", StringComparison.Ordinal) && ++attempts < 30);

        Assert.Contains(cause, line, StringComparison.Ordinal);
        Assert.Empty(receiver.Submitted);
    }

    [Fact]
    public async Task Receiver_with_an_outdated_listing_fetches_the_new_one_from_a_listed_server()
    {
        using LinkServer listed = new(Certificate("valid")), receiver = new(Certificate("valid"));
        using var added = new LinkServer(Certificate("for another host"));
        var outdated = LinkServer.Deploy(listed, receiver);
        var servers = outdated.Shards[0].Servers.Add(added.Listed with { Id = 2, PeerHost = $"{OtherHost}" });
        var current = outdated.With(0, outdated.Shards[0] with { Servers = servers, Version = 2 });
        listed.Join(0, current);
        added.Join(0, current);

        using var timeout = new CancellationTokenSource(StreamServer.Timeout);
        while (receiver.Submitted.IsEmpty)
        {
            Assert.Null(await added.CallAsync(1, "x"));
            await Task.Delay(20, timeout.Token);
        }

        receiver.Join(1, ShardDecoder.DecodeDirectory(receiver.Submitted.First())!);
        Assert.Equal("x", await added.CallUntilRepliedAsync(1, "x"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replaced_store_learns_of_its_successor_although_its_host_is_no_longer_listed(bool isRemoved)
    {
        using LinkServer replaced = new(Certificate("valid")), other = new(Certificate("valid"));
        var before = LinkServer.Deploy(other, replaced);
        var successor = TestShards.Listing(9) with { Version = 2, IsRemoved = isRemoved };
        other.Join(0, before.With(1, successor));

        replaced.WatchForReplacement();

        Assert.True(SpinWait.SpinUntil(() => !replaced.Submitted.IsEmpty, StreamServer.Timeout));
        Assert.Equal(successor.Cluster, ShardDecoder.DecodeDirectory(replaced.Submitted.First())!.Shards[1].Cluster);
        Assert.Null(await replaced.CallAsync(0, "x"));
        Assert.Empty(other.Submitted);
    }

    private PeerCertificate? Certificate(string kind)
    {
        var (certificate, key) = (kind == "from another CA" ? _others : _certificates)
            .Write($"{Guid.NewGuid()}", isExpired: kind == "expired", address: kind == "for another host" ? OtherHost : null);
        return kind == "none" ? null : new(new ServerCertificate(certificate, key, _certificates.AuthorityFile), LoopbackPeers.Of(1));
    }
}
