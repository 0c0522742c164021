using System.Collections.Concurrent;
using System.Threading.Channels;
using AkkaKv.Core;
using AkkaKv.Gateway;

namespace AkkaKv.Hosting;

/// <summary>The active watches on keys of database 0. Changes that a watcher has not consumed yet are coalesced into one signal.</summary>
internal sealed class KeyWatches : IChangeListener
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<byte[], Watch[]> _watches = new(ByteArrayComparer.Instance);

    public bool IsListening => !_watches.IsEmpty;

    public Watch Add(byte[] key)
    {
        var watch = new Watch(this, key);
        lock (_lock)
            _watches[key] = [.. _watches.GetValueOrDefault(key, []), watch];
        return watch;
    }

    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) =>
        database == 0 && _watches.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        foreach (var change in changes)
        {
            if (change.Key is null)
                OnReplaced();
            else if (change.Database == 0)
                Signal(_watches.GetValueOrDefault(change.Key, []));
        }
    }

    public void OnReplaced()
    {
        foreach (var (_, watches) in _watches)
            Signal(watches);
    }

    private static void Signal(Watch[] watches)
    {
        foreach (var watch in watches)
            watch.Signal();
    }

    private void Remove(Watch ended)
    {
        lock (_lock)
        {
            var others = Array.FindAll(_watches[ended.Key], watch => watch != ended);
            if (others.Length > 0)
                _watches[ended.Key] = others;
            else
                _watches.TryRemove(ended.Key, out _);
        }
    }

    /// <summary>One watch on one key.</summary>
    public sealed class Watch(KeyWatches all, byte[] key) : IDisposable
    {
        private readonly Channel<bool> _changes =
            Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

        public byte[] Key => key;

        /// <summary>Completes once the key has changed since the previous completion, or since the watch began.</summary>
        public ValueTask<bool> ChangedAsync(CancellationToken cancellation) => _changes.Reader.ReadAsync(cancellation);

        public void Signal() => _changes.Writer.TryWrite(true);

        public void Dispose() => all.Remove(this);
    }
}
