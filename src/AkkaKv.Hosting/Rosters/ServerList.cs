using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway;

namespace AkkaKv.Hosting;

/// <summary>A member of the cluster.</summary>
/// <param name="Endpoint">Its id, ordinal and addresses.</param>
/// <param name="Role">What it does.</param>
internal sealed record ListedServer(ServerEndpoint Endpoint, RosterRole Role);

/// <summary>The servers of one roster, with their addresses parsed.</summary>
internal sealed class ServerList(Roster roster)
{
    private readonly TaskCompletionSource<ServerList> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Roster Roster => roster;

    /// <summary>Completes with the list that replaces this one.</summary>
    public Task<ServerList> Next => _next.Task;

    /// <summary>The members, sorted by ordinal. Ordinals are sparse, so they are not indexes into this list.</summary>
    public ImmutableArray<ListedServer> Members { get; } =
        [.. roster.Members.Select(member => new ListedServer(member.ToEndpoint(), roster.RoleOf(member.Ordinal)))];

    /// <summary>The endpoints of <see cref="Members"/>.</summary>
    public IEnumerable<ServerEndpoint> Endpoints => Members.Select(static member => member.Endpoint);

    /// <summary>The members as the gateway reports them.</summary>
    public ImmutableArray<ServerListing> Listings { get; } =
        [.. roster.Members.Select(member =>
            member.ToEndpoint().Listing with { IsVoter = roster.RoleOf(member.Ordinal) == RosterRole.Voter })];

    /// <summary>Returns the id of the member or former member with an ordinal; 0 if there is none.</summary>
    public int IdOf(ReplicaId ordinal) => roster.IdOf(ordinal);

    /// <summary>Returns whether a server votes or is about to, and so may host the leader singleton.</summary>
    public bool MayLead(ReplicaId ordinal) => (roster.Voters | roster.TargetVoters).Contains(ordinal);

    /// <summary>Completes <see cref="Next"/>.</summary>
    public void OnReplaced(ServerList next) => _next.TrySetResult(next);
}
