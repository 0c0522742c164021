using Akka.Actor;
using Akka.Persistence;

namespace AkkaKv.Sample;

/// <summary>A shopping cart. It replies only when its event is on the disks of a majority of the servers.</summary>
public sealed class Cart : ReceivePersistentActor
{
    /// <summary>A recovery replays fewer events than this.</summary>
    private const int EventsPerSnapshot = 100;

    private readonly SortedSet<string> _items = new(StringComparer.Ordinal);

    public Cart(string id)
    {
        PersistenceId = $"cart-{id}";
        Recover<SnapshotOffer>(offer => _items.UnionWith(((CartItems)offer.Snapshot).Items));
        Recover<ItemAdded>(added => _items.Add(added.Item));

        Command<GetItems>(_ => Sender.Tell(Items));
        Command<AddItem>(Add);
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    private CartItems Items => new([.. _items]);

    private void Add(AddItem command)
    {
        // A client repeats a request that got no reply, so adding an item again has no effect.
        if (_items.Contains(command.Item))
        {
            Sender.Tell(Items);
            return;
        }

        Persist(new ItemAdded(command.Item), added =>
        {
            _items.Add(added.Item);
            Sender.Tell(Items);
            if (LastSequenceNr % EventsPerSnapshot == 0)
                SaveSnapshot(Items);
        });
    }
}

/// <summary>A message that sharding routes to a cart.</summary>
public interface ICartCommand
{
    string CartId { get; }
}

public sealed record AddItem(string CartId, string Item) : ICartCommand;

public sealed record GetItems(string CartId) : ICartCommand;

/// <summary>The event of a cart.</summary>
public sealed record ItemAdded(string Item);

/// <summary>The reply of a cart, and its snapshot.</summary>
public sealed record CartItems(string[] Items);
