using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Http;

/// <summary>
/// A linearizable lookup of one key at this server's replica. It checks no permissions. Later writes do not change the item.
/// </summary>
internal sealed class ItemLookup(byte[] key, int database) : IClientReadSink
{
    private readonly TaskCompletionSource<Item?> _item = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the item, or null if the key is absent.</summary>
    /// <exception cref="TimeoutException">The replica cannot serve reads.</exception>
    public async Task<Item?> RunAsync(KeyValueStore store, CancellationToken cancellation)
    {
        var actors = await store.Startup.EnterAsync(cancellation).ConfigureAwait(false);
        actors.Replica.Tell(new ClientRead(ReadScope.Key, key, this), ActorRefs.NoSender);
        var item = await LocalClient.WaitAsync(_item.Task, store.View, store.Options.RequestTimeout, cancellation).ConfigureAwait(false);
        return item is ColdItem cold ? cold.Read(ItemAccess.Copy) : item;
    }

    public void OnReadable(KeyValueState state) => _item.TrySetResult(state.Find(key, database, ItemAccess.Copy));

    public void OnRefused(ReplyStatus status) => _item.TrySetException(new TimeoutException());
}
