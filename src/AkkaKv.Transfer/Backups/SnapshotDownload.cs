using System.Runtime.ExceptionServices;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Downloads a point-in-time snapshot from one server of a store. Methods throw <see cref="ServerLostException"/> if the connection is
/// lost, and <see cref="IOException"/> if the server refuses. A server abandons a backup that is not read for 30 seconds, so the download
/// slowly reads ahead while its consumer waits, as for an outage of S3.
/// </summary>
internal sealed class SnapshotDownload(IReadOnlyList<ServerAddress> servers, TimeProvider time) : IDisposable
{
    /// <summary>Limits reading ahead to about 32 MiB and eight minutes. After that the backup expires.</summary>
    private const int ChunksAheadMax = 32;

    private static readonly TimeSpan ReadAheadInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly FailoverConnection _connection = new(servers);
    private readonly Lock _lock = new();

    /// <summary>The chunks that have been received, but not consumed.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _ahead = new();

    /// <summary>The servers that may still begin the snapshot. None may after its first chunk.</summary>
    private readonly List<ServerAddress> _candidates = [.. servers];
    private string _number = "";
    private ITimer? _idleTimer;
    private bool _hasEnded;

    /// <summary>Why reading ahead has failed. A chunk may be lost, so the download cannot continue.</summary>
    private ExceptionDispatchInfo? _failure;

    public ServerAddress? Server => _connection.Server;

    public void Connect() => _connection.EnsureConnected();

    /// <summary>Fixes the instant of the snapshot.</summary>
    public void Begin()
    {
        var reply = _connection.Execute("BACKUP", "BEGIN");
        if (TryBeginElsewhere(reply))
            return;
        _number = reply.ThrowIfError().Text;
        _idleTimer ??= time.CreateTimer(_ => ReadAhead(), null, ReadAheadInterval, ReadAheadInterval);
    }

    /// <summary>Returns the state of the shard at the instant of the snapshot, without consuming a chunk.</summary>
    public ShardState? PeekShardState()
    {
        lock (_lock)
        {
            var reader = new SnapshotReader(loadsItems: false);
            for (var i = 0; reader.Shard is null && (i < _ahead.Count || TryReceive()); i++)
                reader.Append(_ahead.ElementAt(i).Span);
            return reader.Shard;
        }
    }

    /// <summary>Returns the next chunk; an empty one after the last.</summary>
    public ReadOnlyMemory<byte> Next()
    {
        lock (_lock)
            return _ahead.Count > 0 || TryReceive() ? _ahead.Dequeue() : default;
    }

    public void Dispose()
    {
        _idleTimer?.Dispose();
        _connection.Dispose();
    }

    private void ReadAhead()
    {
        // If the lock stays taken, its holder is already waiting for the server's next chunk.
        if (!_lock.TryEnter(ReadAheadInterval))
            return;
        try
        {
            if (_ahead.Count < ChunksAheadMax)
                TryReceive();
        }
        catch (Exception failure)
        {
            _failure ??= ExceptionDispatchInfo.Capture(failure);
        }
        finally
        {
            _lock.Exit();
        }
    }

    /// <summary>Queues the next chunk. Returns false after the last.</summary>
    private bool TryReceive()
    {
        _failure?.Throw();
        while (!_hasEnded)
        {
            _idleTimer!.Change(ReadAheadInterval, ReadAheadInterval);
            var reply = _connection.Execute("BACKUP", "NEXT", _number);
            if (TryBeginElsewhere(reply))
                continue;
            if (!reply.ThrowIfError().Bytes.IsEmpty)
            {
                _candidates.Clear();
                _ahead.Enqueue(reply.Bytes);
                return true;
            }

            // The reply is empty until the server has begun its snapshot.
            _hasEnded = reply.IsNull;
            if (!_hasEnded)
                Thread.Sleep(PollInterval);
        }

        return false;
    }

    /// <summary>A server that cannot catch up, as on a full disk, refuses before its first chunk. Another may have all writes.</summary>
    private bool TryBeginElsewhere(RespValue reply)
    {
        if (!reply.HasErrorPrefix("LOADING") || !_candidates.Remove(_connection.Server!) || _candidates.Count == 0)
            return false;
        _connection.SwitchTo(_candidates);
        Begin();
        return true;
    }
}
