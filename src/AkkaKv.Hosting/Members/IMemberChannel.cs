using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>
/// The connection over which a <see cref="MemberChanger"/> reaches the cluster. Its methods throw <see cref="KeyValueStoreException"/>,
/// which is transient if another attempt may succeed.
/// </summary>
internal interface IMemberChannel
{
    /// <summary>The id of the only server that the channel reaches; null if it fails over.</summary>
    int? OnlyServer { get; }

    Task<MemberListing> ListAsync(CancellationToken cancellation);

    /// <summary>Sends MEMBER CHANGE. The request may be lost even if this succeeds.</summary>
    Task RequestAsync(MembershipChange change, CancellationToken cancellation);
}

/// <summary>The channel to the server in this process. Its listing remains available when that server has stopped.</summary>
internal sealed class LocalMemberChannel(KeyValueStore store) : IMemberChannel
{
    public int? OnlyServer => store.Options.ServerId;

    public Task<MemberListing> ListAsync(CancellationToken cancellation) =>
        Task.FromResult(MemberListing.Of(store.Servers.Roster, store.View.Status));

    public Task RequestAsync(MembershipChange change, CancellationToken cancellation) =>
        store.ExecuteAsync("MEMBER", [.. MemberChangeSyntax.Format(change)], cancellation);
}
