using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Downloads a point-in-time snapshot from one server of a store. Methods throw <see cref="ServerLostException"/> if the connection is
/// lost, and <see cref="IOException"/> if the server refuses.
/// </summary>
internal sealed class SnapshotDownload(IReadOnlyList<ServerAddress> servers) : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly FailoverConnection _connection = new(servers);

    /// <summary>The chunks that <see cref="PeekShardState"/> has received.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _peeked = new();
    private string _number = "";

    public ServerAddress? Server => _connection.Server;

    public void Connect() => _connection.EnsureConnected();

    /// <summary>Fixes the instant of the snapshot.</summary>
    public void Begin() => _number = _connection.Execute("BACKUP", "BEGIN").ThrowIfError().Text;

    /// <summary>Returns the state of the shard at the instant of the snapshot, without consuming a chunk.</summary>
    public ShardState? PeekShardState()
    {
        var reader = new SnapshotReader(loadsItems: false);
        while (reader.Shard is null && Receive() is { IsEmpty: false } chunk)
        {
            _peeked.Enqueue(chunk);
            reader.Append(chunk.Span);
        }

        return reader.Shard;
    }

    /// <summary>Returns the next chunk; an empty one after the last.</summary>
    public ReadOnlyMemory<byte> Next() => _peeked.TryDequeue(out var chunk) ? chunk : Receive();

    public void Dispose() => _connection.Dispose();

    private ReadOnlyMemory<byte> Receive()
    {
        while (true)
        {
            // The reply is empty until the server has begun its snapshot.
            if (_connection.Execute("BACKUP", "NEXT", _number).ThrowIfError() is var reply && (reply.IsNull || !reply.Bytes.IsEmpty))
                return reply.Bytes;
            Thread.Sleep(PollInterval);
        }
    }
}
