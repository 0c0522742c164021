using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Reads damaged values again on a reader thread, and repairs those whose bytes have become readable (rule R38).</summary>
internal sealed class ValueRereader(Ready ready)
{
    /// <summary>The pause after a batch of which nothing was readable. A failing disk is slow, and has other work.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <summary>The results of the last batch; null while it is being read.</summary>
    private volatile List<(ColdItem Item, Item? Value)>? _results = [];
    private Instant _readsAt = Instant.LongAgo;

    /// <summary>Begins to read a batch, unless it is too early for another.</summary>
    public void Offer(List<ColdItem> batch, Instant now)
    {
        if (_results is not [] || now < _readsAt || batch is not [{ Address.File.Store: var store }, ..]) return;
        _results = null;
        ready.Effects.Add(new StoreEffect.RunOnReader(store.Readers, Read));

        void Read() => _results = batch.ConvertAll(item => (item, store.TryReadAgain(item)));
    }

    /// <summary>Called between entries.</summary>
    public void Step(Residency? residency, Instant now)
    {
        if (_results is not { Count: > 0 } results) return;
        foreach (var (item, value) in results)
            if (value is not null && residency?.Find(item) is var (_, table, stub)) residency.Repair(table, stub, value);
        if (results.TrueForAll(static result => result.Value is null)) _readsAt = now + Pause;
        results.Clear();
    }
}
