using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting;

/// <summary>A member of the cluster.</summary>
/// <param name="Endpoint">Its id, slot and addresses.</param>
/// <param name="Role">What it does.</param>
internal sealed record ListedServer(ServerEndpoint Endpoint, RosterRole Role);

/// <summary>The servers of one roster, with their addresses parsed. Immutable.</summary>
internal sealed class ServerList(Roster roster)
{
    public Roster Roster => roster;

    /// <summary>The members, in slot order. Slots are sparse, so they are not indexes into this list.</summary>
    public ImmutableArray<ListedServer> Members { get; } =
        [.. roster.Members.Select(member => new ListedServer(member.ToEndpoint(), roster.RoleOf(member.Slot)))];

    /// <summary>The endpoints of <see cref="Members"/>.</summary>
    public IEnumerable<ServerEndpoint> Endpoints => Members.Select(static member => member.Endpoint);

    /// <summary>Returns the id of the member or former member in a slot; 0 if there is none.</summary>
    public int IdOf(ReplicaId slot) => roster.IdOf(slot);
}
