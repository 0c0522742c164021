using System.Collections.Immutable;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands.Members;

/// <summary>
/// Reaches the cluster through the named servers and through all members that they list, because a change may remove every named server.
/// It leaves a server that fails or is not ready. Not thread-safe.
/// </summary>
internal sealed class RemoteMemberChannel(ImmutableArray<ServerAddress> named) : IMemberChannel, IDisposable
{
    /// <summary>MEMBER is answered within a second, so a server that takes this long is frozen.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    private readonly ServerRotation _servers = new(named) { ReplyTimeout = ReplyTimeout };

    /// <summary>The cluster of the first ready server. From this machine, a listed address may lead to another cluster.</summary>
    private string? _cluster;
    private bool _hasAnswered;

    public int? OnlyServer => null;

    /// <summary>Returns the listing of a ready server, or else the newest one.</summary>
    /// <exception cref="ServerLostException">No server has ever answered, so the named addresses are probably wrong.</exception>
    public Task<MemberListing> ListAsync(CancellationToken cancellation)
    {
        MemberListing? best = null;
        _servers.TryEach(IsReady, out var failures);
        if (!_hasAnswered && _servers.Busy is null && _servers.TryAwaitBusy(_servers.All))
            _servers.TryEach(IsReady, out failures);
        if (best is not null)
            return Task.FromResult(best);
        var message = $"Could not query any server: {string.Join(", ", failures)}.";
        throw _hasAnswered ? KeyValueStoreException.FromError($"TRYAGAIN {message}") : new ServerLostException(message);

        bool IsReady()
        {
            var listing = ListCurrent();
            if (_cluster is not null && listing.Cluster != _cluster)
                return false;
            if (listing.IsReady || best is null || listing.Version > best.Version)
                best = listing;
            if (listing.IsReady)
                Learn(listing);
            return listing.IsReady;
        }
    }

    public Task RequestAsync(MembershipChange change, CancellationToken cancellation)
    {
        try
        {
            Execute(MemberChangeSyntax.Format(change));
            return Task.CompletedTask;
        }
        catch (ServerLostException lost)
        {
            throw KeyValueStoreException.FromError($"UNCERTAIN {lost.Message}");
        }
    }

    public void Dispose() => _servers.Dispose();

    private MemberListing ListCurrent()
    {
        try
        {
            return MemberListing.Parse(Execute("LIST"));
        }
        catch (KeyValueStoreException refusal) when (refusal.IsTransient)
        {
            throw new ServerLostException(refusal.Message, refusal);
        }
    }

    private RespValue Execute(params string[] arguments)
    {
        var reply = _servers.Execute(Arg.Command(["MEMBER", .. arguments]));
        _hasAnswered = true;
        if (reply.IsUnknownCommand())
        {
            throw new KeyValueStoreException(
                $"ERR {_servers.Current} runs a release without membership changes; upgrade all servers first");
        }

        return reply.IsError ? throw KeyValueStoreException.FromError(reply.Text) : reply;
    }

    /// <summary>The members are reached with the same TLS settings and credentials as the named servers.</summary>
    private void Learn(MemberListing listing)
    {
        _cluster = listing.Cluster;
        var listed = listing.Members.Select(static member => member.ToEndpoint())
            .Where(static server => !ServerEndpoint.IsWildcard(server.Host))
            .Select(server => named[0] with { Host = server.Host, Port = server.ClientPort });
        _servers.Add(listed);
    }
}
