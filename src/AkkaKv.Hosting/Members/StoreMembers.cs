using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>A server of the cluster.</summary>
/// <param name="Endpoint">Its id and addresses.</param>
/// <param name="Role">What it does.</param>
/// <param name="Condition">The leader's diagnosis; null while there is none.</param>
/// <param name="Lag">The log entries by which it is behind the most advanced server.</param>
public sealed record StoreMember(ServerEndpoint Endpoint, RosterRole Role, PeerCondition? Condition, long Lag);

/// <summary>How a call of <see cref="StoreMembers"/> waits.</summary>
public sealed record MemberChangeOptions
{
    /// <summary>If false, the call returns once the cluster has accepted the change, which then continues by itself.</summary>
    public bool Wait { get; init; } = true;

    /// <summary>Receives the members whenever they change while the call waits.</summary>
    public IProgress<IReadOnlyList<StoreMember>>? Progress { get; init; }
}

/// <summary>
/// Changes the cluster's servers while it serves clients. Each call names a result, so it can be repeated, also when the change is in
/// progress or complete. Cancelling a call does not cancel a change that the cluster has accepted.
/// </summary>
public sealed class StoreMembers
{
    private readonly IMemberChannel _channel;
    private readonly MemberChanger _changer;
    private readonly Func<CancellationToken> _stopping;

    internal StoreMembers(IMemberChannel channel, Func<CancellationToken> stopping) =>
        (_channel, _changer, _stopping) = (channel, new MemberChanger(channel), stopping);

    /// <summary>Returns the members in the order of their ids, once this server is ready.</summary>
    /// <exception cref="KeyValueStoreException">This server has not been ready for a minute.</exception>
    public async Task<IReadOnlyList<StoreMember>> ListAsync(CancellationToken cancellation = default)
    {
        using var wait = BeginWait(cancellation);
        return Describe(await _changer.ListAsync(null, wait.Token).ConfigureAwait(false));
    }

    /// <summary>Adds a voter, or promotes a read replica. A new server must then be started to join the cluster.</summary>
    /// <exception cref="KeyValueStoreException">The change is refused, or its outcome is unknown.</exception>
    public Task AddAsync(ServerEndpoint server, MemberChangeOptions? options = null, CancellationToken cancellation = default) =>
        ChangeAsync(MemberGoal.Add(server, isReadReplica: false), options, cancellation);

    /// <summary>Adds a server that serves clients without a vote, or demotes a voter.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public Task AddReadReplicaAsync(ServerEndpoint server, MemberChangeOptions? options = null, CancellationToken cancellation = default) =>
        ChangeAsync(MemberGoal.Add(server, isReadReplica: true), options, cancellation);

    /// <summary>Removes a server, which may be this one. The removed server shuts down.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public Task RemoveAsync(int id, MemberChangeOptions? options = null, CancellationToken cancellation = default) =>
        ChangeAsync(MemberGoal.Remove(id), options, cancellation);

    /// <summary>Replaces a server by a new one in the same role. If the ids are equal, only the server's address changes.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public Task ReplaceAsync(
        int id, ServerEndpoint server, MemberChangeOptions? options = null, CancellationToken cancellation = default) =>
        ChangeAsync(MemberGoal.Replace(id, server), options, cancellation);

    private static StoreMember[] Describe(MemberListing listing) =>
        [.. listing.Members.Select(static member => new StoreMember(member.ToEndpoint(), member.Role, member.Condition, member.Lag))];

    /// <summary>A call ends when the application begins to stop. One that is made later is part of the shutdown, and runs on.</summary>
    private CancellationTokenSource BeginWait(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var stopping = _stopping();
        return CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping.IsCancellationRequested ? default : stopping);
    }

    private async Task ChangeAsync(MemberGoal goal, MemberChangeOptions? options, CancellationToken cancellation)
    {
        StoreMember[] reported = [];
        using var wait = BeginWait(cancellation);
        try
        {
            var listing = await _changer.BeginAsync(goal, wait.Token).ConfigureAwait(false);
            if (options?.Wait != false)
                await _changer.CompleteAsync(goal, listing, Report, wait.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // A server that removes itself stops because the change has succeeded.
            if (!goal.IsReached(await _channel.ListAsync(cancellation).ConfigureAwait(false), _channel.OnlyServer))
                throw;
        }

        void Report(MemberListing current)
        {
            if (Describe(current) is var members && !members.SequenceEqual(reported))
                options?.Progress?.Report(reported = members);
        }
    }
}
