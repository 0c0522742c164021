using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>Admits the links of other shards, and moves them from the replication thread to the thread pool.</summary>
/// <param name="onUnknownSender">Called with the shard of a refused sender that a newer directory may list. It must be fast.</param>
/// <param name="stopping">Closes all links.</param>
internal sealed class IncomingLinks(
    IReplicaView view, ILinkHandler handler, Action<int> onUnknownSender, ILoggingAdapter log, CancellationToken stopping)
{
    /// <summary>The minimum interval between warnings, because a refused server reconnects.</summary>
    private const long WarningIntervalMilliseconds = 60_000;

    private long _nextWarningAt;

    /// <summary>Replies to a hello. Called on the connection's loop.</summary>
    /// <returns>True if the link has taken over the connection.</returns>
    public bool TryAccept(LinkHello hello, PolledConnection connection)
    {
        var certificate = (connection as TlsConnection)?.PeerCertificate;
        var verdict = LinkAdmission.Judge(hello, view.State.Shard, certificate);
        if (verdict is LinkVerdict.UnknownSender or LinkVerdict.UnlistedHost) onUnknownSender(hello.From);
        if (verdict == LinkVerdict.UnlistedHost && EventLoop.Clock >= _nextWarningAt)
        {
            _nextWarningAt = EventLoop.Clock + WarningIntervalMilliseconds;
            log.Warning("Refused a link: the certificate '{0}' is for none of the hosts of shard {1}", certificate!.Subject, hello.From);
        }

        if (connection.Send([(byte)verdict]) != 1 || verdict != LinkVerdict.Accepted) return false;
        var detached = connection is TlsConnection secure
            ? secure.DetachAsync()
            : Task.FromResult<Stream>(((PolledSocket)connection).Detach());
        _ = Task.Run(() => ServeAsync(detached, hello, certificate), CancellationToken.None);
        return true;
    }

    private async Task ServeAsync(Task<Stream> detached, LinkHello hello, X509Certificate2? certificate)
    {
        ShardState? admittedBy = null;
        var listedAtFirst = ClusterOf(view.State.Shard);
        try
        {
            using var channel = new LinkChannel(await detached.ConfigureAwait(false));
            using var closing = stopping.Register(channel.Dispose);
            using var link = new IncomingLink(channel, view, handler, log) { IsInquiry = hello.IsInquiry };
            await link.ServeAsync(IsStillAdmitted).ConfigureAwait(false);
        }
        catch (Exception failure) when (LinkChannel.IsDisconnect(failure))
        {
            // The sender reconnects when it has another request, and logs the cause if that fails.
        }
        catch (Exception failure)
        {
            log.Error(failure, "A link from shard {0} failed", hello.From);
        }

        // A shard or a server that is removed, and a store that is replaced, loses the links that it already has.
        bool IsStillAdmitted()
        {
            var shard = view.State.Shard;
            if (shard is not null && ReferenceEquals(shard, admittedBy)) return true;
            var isAdmitted = LinkAdmission.Judge(hello, shard, certificate) == LinkVerdict.Accepted
                && (hello.IsInquiry || ClusterOf(shard) == listedAtFirst);
            if (isAdmitted) admittedBy = shard;
            return isAdmitted;
        }

        ClusterId? ClusterOf(ShardState? shard) => shard?.Directory.Shards.ElementAtOrDefault(hello.From)?.Cluster;
    }
}
