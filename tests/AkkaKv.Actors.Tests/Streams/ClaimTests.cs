using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>A refused stream tells each end what the other one is.</summary>
public sealed class ClaimTests
{
    private static readonly ClusterId Old = new(Guid.NewGuid());
    private static readonly ClusterId New = new(Guid.NewGuid());

    private readonly ConcurrentQueue<Claim> _received = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Member_claims_the_server_that_refuses_it_and_logs_its_cluster(bool isProven)
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(0, endpoints[..1], claims: ClaimsOf(0, New));
        using var sender = new StreamServer(2, endpoints, claims: ClaimsOf(2, Old, isProven));

        sender.PingUntil(0, () => !_received.IsEmpty && sender.Log.Lines.Length > 0);

        Assert.Equal(new Claim(ClaimKind.Member, "127.0.0.1:0", Old, isProven), _received.First());
        Assert.Contains(sender.Log.Lines, line => line.Contains($"belongs to cluster {New}, not to this server's cluster {Old}"));
    }

    [Fact]
    public void Member_with_matching_ordinals_and_the_certificate_of_its_new_host_claims_the_server()
    {
        using var folder = new CertificateFolder();
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(0, endpoints, CertificateFor("127.0.0.1"), claims: ClaimsOf(0, New));
        using var sender = new StreamServer(2, endpoints, CertificateFor("127.0.0.9"), claims: ClaimsOf(2, Old, isProven: true));

        sender.PingUntil(0, () => _received.Any(static claim => claim.IsProven));

        Assert.Contains(new Claim(ClaimKind.Member, "127.0.0.1:0", Old, IsProven: true), _received);

        PeerCertificate CertificateFor(string host)
        {
            var (certificate, key) = folder.Write(host, address: IPAddress.Parse(host));
            return new PeerCertificate(new ServerCertificate(certificate, key, folder.AuthorityFile), LoopbackPeers.Of(3));
        }
    }

    [Fact]
    public void Greeting_of_a_release_without_claims_implies_an_unproven_one()
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(0, endpoints[..1], claims: ClaimsOf(0, ClusterId.None));
        using var sender = new StreamServer(2, endpoints);

        sender.PingUntil(0, () => !_received.IsEmpty);

        Assert.Equal(new Claim(ClaimKind.Member, "127.0.0.1", ClusterId.None, IsProven: false), _received.First());
    }

    [Fact]
    public void Empty_server_claims_nothing_and_learns_what_to_run()
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(0, endpoints[..1], claims: ClaimsOf(0, New));
        using var sender = new StreamServer(2, endpoints, claims: ClaimsOf(2, ClusterId.None));

        sender.PingUntil(0, () => sender.Log.Lines.Any(line => line.Contains("`akkakv member add`, and start it with --join")));
        listener.Do(static () => { });

        Assert.Empty(_received);
    }

    [Theory]
    [InlineData(true, "127.0.0.9", true)]
    [InlineData(false, "127.0.0.1", true)]
    [InlineData(false, "127.0.0.9", false)]
    public void Certificate_from_the_system_trust_store_proves_nothing_unless_it_is_a_member_s(bool hasCa, string host, bool isOwn)
    {
        using var folder = new CertificateFolder();
        var (certificate, key) = folder.Write("own");
        var own = new PeerCertificate(new ServerCertificate(certificate, key, hasCa ? folder.AuthorityFile : ""), LoopbackPeers.Of(1));
        using var other = X509CertificateLoader.LoadCertificateFromFile(folder.Write("other", address: IPAddress.Parse(host)).Certificate);

        Assert.Equal(isOwn, own.IsOfOwnServer(other));
    }

    [Fact]
    public void Claim_is_read_only_when_it_is_complete_and_names_a_host()
    {
        var bytes = ClaimFormat.Encode(ClaimKind.Shard, Old, isProven: true, ("::1", 6379));

        for (var length = 0; length < bytes.Length; length++)
            Assert.Equal(OperationStatus.NeedMoreData, ClaimFormat.Read(bytes.AsSpan(0, length), out _));
        Assert.Equal(OperationStatus.Done, ClaimFormat.Read(bytes, out var claim));
        Assert.Equal(new Claim(ClaimKind.Shard, "[::1]:6379", Old, IsProven: true), claim);
        Assert.All(["", "a\r\n+OK", "fe80::1%a b"], host =>
            Assert.Equal(OperationStatus.InvalidData, ClaimFormat.Read(ClaimFormat.Encode(ClaimKind.Member, Old, true, (host, 1)), out _)));
    }

    private StreamClaims ClaimsOf(byte ordinal, ClusterId cluster, bool isProven = false)
    {
        var status = new ReplicaView(new ReplicaId(ordinal)).Status with
        {
            Mode = cluster == ClusterId.None ? StoreMode.Blank : StoreMode.Voter,
            Stage = cluster == ClusterId.None ? StoreStage.Empty : StoreStage.Initialized,
            ClusterId = cluster,
            ProvenMembers = isProven ? Roster.Configured(3).Ordinals : ReplicaSet.Empty,
        };
        return new StreamClaims(() => status, LoopbackPeers.Of(3), _received.Enqueue);
    }
}
