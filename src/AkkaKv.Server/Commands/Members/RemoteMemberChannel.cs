using System.Collections.Immutable;
using AkkaKv.Cli;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Server.Commands.Members;

/// <summary>
/// Reaches the cluster through the named servers and through all members that they list, because a change may remove every named server.
/// It leaves a server that fails or is not ready. Not thread-safe.
/// </summary>
internal sealed class RemoteMemberChannel(ImmutableArray<ServerAddress> named) : IMemberChannel, IDisposable
{
    /// <summary>MEMBER is answered within a second, so a server that takes this long is frozen.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    private readonly List<ServerAddress> _servers = [.. named];
    private FailoverConnection? _connection;

    /// <summary>The cluster of the first ready server. From this machine, a listed address may lead to another cluster.</summary>
    private string? _cluster;
    private bool _hasAnswered;

    /// <summary>A server that has answered late when no other did, and is waited for.</summary>
    private ServerAddress? _busy;

    public int? OnlyServer => null;

    /// <summary>Returns the listing of a ready server, or else the newest one.</summary>
    /// <exception cref="ServerLostException">No server has ever answered, so the named addresses are probably wrong.</exception>
    public Task<MemberListing> ListAsync(CancellationToken cancellation)
    {
        MemberListing? newest = null;
        var failures = new List<string>();
        for (var tried = 0; tried < _servers.Count; tried++, MoveToNextServer())
        {
            try
            {
                var listing = MemberListing.Parse(Execute("LIST"));
                if (listing.Cluster != (_cluster ?? listing.Cluster))
                    continue;
                if (listing.IsReady)
                {
                    Learn(listing);
                    return Task.FromResult(listing);
                }

                newest = newest?.Version >= listing.Version ? newest : listing;
            }
            catch (Exception e) when (e is ServerLostException or KeyValueStoreException { IsTransient: true })
            {
                failures.Add($"{_servers[0]} ({(e as ServerLostException)?.Reason ?? e.Message})");
            }
        }

        if (!_hasAnswered && _busy is null && (_busy = BusyServers.AwaitFirst(_servers)) is not null)
            return ListAsync(cancellation);
        var message = $"Could not query any server: {string.Join(", ", failures)}.";
        return newest is not null ? Task.FromResult(newest)
            : _hasAnswered ? throw KeyValueStoreException.FromError($"TRYAGAIN {message}")
            : throw new ServerLostException(message);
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

    public void Dispose() => _connection?.Dispose();

    private RespValue Execute(params string[] arguments)
    {
        _connection ??= new FailoverConnection([_servers[0]]) { ReplyTimeout = ReplyTimeout, IsPatient = _servers[0] == _busy };
        var reply = _connection.Execute(["MEMBER", .. arguments]);
        _hasAnswered = true;
        return !reply.IsError ? reply
            : throw KeyValueStoreException.FromError(reply.Text.StartsWith("ERR unknown command", StringComparison.Ordinal)
                ? $"ERR {_servers[0]} runs a release without membership changes; upgrade all servers first"
                : reply.Text);
    }

    /// <summary>The members are reached with the same TLS settings and credentials as the named servers.</summary>
    private void Learn(MemberListing listing)
    {
        _cluster = listing.Cluster;
        var listed = listing.Members.Select(static member => member.ToEndpoint())
            .Where(static server => !ServerEndpoint.IsWildcard(server.Host))
            .Select(server => named[0] with { Host = server.Host, Port = server.ClientPort });
        _servers.AddRange([.. listed.Except(_servers)]);
    }

    private void MoveToNextServer()
    {
        _connection?.Dispose();
        _connection = null;
        _servers.Add(_servers[0]);
        _servers.RemoveAt(0);
    }
}
