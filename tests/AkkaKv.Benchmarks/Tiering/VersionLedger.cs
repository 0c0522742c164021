using AkkaKv.Verification;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>Knows which versions a read may return. A key has one write in flight at most, so its versions take effect in order.</summary>
internal sealed class VersionLedger(int keys)
{
    private readonly Lock _lock = new();
    private readonly int[] _latest = new int[keys];
    private readonly HashSet<int> _beingWritten = [];

    /// <summary>Writes whose outcome is unknown. They may take effect at any later time.</summary>
    private readonly HashSet<(int Key, int Version)> _uncertain = [];
    private readonly HashSet<(int Key, int Version)> _refused = [];

    /// <summary>Returns the latest version that was acknowledged or read. A read that begins now must not return an older one.</summary>
    public int LatestOf(int key) => Volatile.Read(ref _latest[key]);

    /// <summary>Returns false if another write of the key is in flight.</summary>
    public bool TryBeginWrite(int key)
    {
        lock (_lock)
            return _beingWritten.Add(key);
    }

    public void EndWrite(int key, int version, OutcomeKind outcome)
    {
        lock (_lock)
        {
            if (outcome == OutcomeKind.Done)
                _latest[key] = version;
            else
                (outcome == OutcomeKind.Unknown ? _uncertain : _refused).Add((key, version));
            _beingWritten.Remove(key);
        }
    }

    /// <summary>Checks the version that a read has returned, given <see cref="LatestOf"/> from before the read.</summary>
    /// <exception cref="InvalidOperationException">The version is stale, or its write was refused.</exception>
    public void CheckRead(int key, int version, int latestBefore)
    {
        lock (_lock)
        {
            if (_refused.Contains((key, version)))
                throw new InvalidOperationException($"{TieringWorkload.NameOf(key)} has version {version}, whose write was refused.");
            if (version < latestBefore && !_uncertain.Contains((key, version)))
                throw new InvalidOperationException($"{TieringWorkload.NameOf(key)} is stale: version {version} after {latestBefore}.");
            _latest[key] = Math.Max(_latest[key], version);
        }
    }
}
