using System.Security.Cryptography.X509Certificates;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>The reply to a <see cref="LinkHello"/>. The numbers are part of the wire format.</summary>
internal enum LinkVerdict : byte
{
    Accepted = 0,
    OtherVersion = 1,
    NotAShard = 2,
    OtherDeployment = 3,
    OtherShard = 4,
    UnknownSender = 5,
    RemovedSender = 6,
    UnlistedHost = 7,
}

/// <summary>Decides which links a server accepts.</summary>
internal static class LinkAdmission
{
    /// <param name="shard">The receiver's state; null outside a deployment.</param>
    /// <param name="certificate">The sender's certificate, which the CA has issued; null if the servers do not use TLS.</param>
    public static LinkVerdict Judge(LinkHello hello, ShardState? shard, X509Certificate2? certificate)
    {
        if (hello.Version != LinkHello.CurrentVersion && !hello.IsInquiry) return LinkVerdict.OtherVersion;
        if (shard is null) return LinkVerdict.NotAShard;
        if (hello.Deployment != shard.Directory.Deployment) return LinkVerdict.OtherDeployment;
        if (hello.To != shard.Id || hello.From == shard.Id) return LinkVerdict.OtherShard;
        if (shard.Directory.Shards.ElementAtOrDefault(hello.From) is not { } sender) return LinkVerdict.UnknownSender;

        // The sender of an inquiry may be a replaced store, whose successor has been removed since.
        if (hello.IsInquiry) return LinkVerdict.Accepted;
        if (sender.IsRemoved) return LinkVerdict.RemovedSender;
        return certificate is null || sender.Servers.Any(server => PeerCertificate.MatchesHost(certificate, server.PeerHost))
            ? LinkVerdict.Accepted
            : LinkVerdict.UnlistedHost;
    }
}

/// <summary>A server has refused a link. The message explains that to the operator of the sending server.</summary>
internal sealed class LinkRefusedException(LinkVerdict verdict) : IOException($"refuses the link, because {Explain(verdict)}")
{
    public LinkVerdict Verdict { get; } = verdict;

    private static string Explain(LinkVerdict verdict) => verdict switch
    {
        LinkVerdict.OtherVersion => "it uses another version of the link protocol",
        LinkVerdict.NotAShard => "it is still loading its data, or is not a shard",
        LinkVerdict.OtherDeployment => "it belongs to another deployment",
        LinkVerdict.OtherShard => "it belongs to another shard",
        LinkVerdict.UnknownSender => "it does not know this shard yet",
        LinkVerdict.RemovedSender => "this shard has been removed",
        LinkVerdict.UnlistedHost => "this server's certificate is for none of the hosts that its directory lists for this shard",
        _ => $"reason {(int)verdict}",
    };
}
