using System.Buffers;
using System.Collections.Immutable;
using System.Security.Cryptography;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Replaces all data of a running cluster, all or nothing, through a staging area (rule R26). It continues across the failure of any
/// server. Until the commit, clients see the old data; every method throws <see cref="IOException"/> if the transfer fails.
/// </summary>
internal sealed class StagingClient : IDisposable
{
    public const string Unchanged = "The store was not changed.";

    /// <summary>A full server of an earlier release replies with a chunk size of 0 or 1, which no transfer could use.</summary>
    private const int ChunkBytesAfterShortage = 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(StagingState.TimeoutMilliseconds);

    /// <summary>The timeout of the first and the last command, and the interval between renewals.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A frozen server must be abandoned well before a staging area times out.</summary>
    public static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(20);

    private readonly long _id = (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue) | 1;
    private readonly ImmutableArray<ServerAddress> _servers;
    private readonly object[] _begin;
    private readonly ServerRotation _connection;
    private readonly RecordWriter _records;
    private readonly ArrayBufferWriter<byte> _chunk = new();
    private readonly int _chunkBytes;

    /// <summary>Null if the store does not report its feature level.</summary>
    private readonly Features? _features;
    private readonly ManualResetEventSlim _stop = new();
    private volatile string? _lost;
    private long _chunkWork;
    private long _offset;
    private uint _checksum;
    private bool _needsEnd = true;

    private StagingClient(ImmutableArray<ServerAddress> servers, StagingMode mode)
    {
        _servers = servers;
        object[] option = mode == StagingMode.IntoEmpty ? [] : [mode.ToString().ToUpperInvariant()];
        _begin = ["STAGE", "BEGIN", _id, .. option];
        _connection = new ServerRotation(servers) { ReplyTimeout = ReplyTimeout };
        var chunkBytes = (int)Require(Send(ShortTimeout, _begin)).Integer;
        _chunkBytes = new LoggedValueLimit(chunkBytes).Bytes ?? ChunkBytesAfterShortage;

        // The report is refused by servers of earlier releases, and to a user who may only run STAGE.
        var report = Send(ShortTimeout, "SHARD", "STATE");
        _features = report.IsError ? null : ShardReport.Parse(report).Features;
        MayStageIndexes = _features?.StagesIndexes ?? report.HasErrorPrefix("NOPERM");
        _records = new RecordWriter(Append) { Features = _features ?? Features.V3 };
        new Thread(Renew) { IsBackground = true, Name = "staging renewal" }.Start();
    }

    /// <summary>False if the servers are known to refuse search indexes because of their feature level.</summary>
    public bool MayStageIndexes { get; }

    /// <summary>The feature level of the store; null if it does not report that.</summary>
    public int? Level => _features?.Level;

    /// <summary>Opens a staging area.</summary>
    public static StagingClient Begin(ImmutableArray<ServerAddress> servers, StagingMode mode)
    {
        // A wrong address or password is reported at once, and not after the retries.
        using (var probe = new FailoverConnection(servers))
            probe.EnsureConnected();
        return new StagingClient(servers, mode);
    }

    /// <summary>Stages a key of any size, in place of an earlier one of the same name. Its hash and version are ignored.</summary>
    public void Add(int database, Item item) => _records.Write(database, item);

    /// <summary>Executes a write command on the staged data. If it fails there, this call or a later one throws.</summary>
    public void Execute(int database, IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        var arguments = new OwnedArguments();
        foreach (var argument in command)
            arguments.Add(argument.Span);
        var operation = OperationTable.Find(arguments.Arguments)
            ?? throw new StoreUnchangedException($"The command '{Arg.Text(command[0])}' is not supported. {Unchanged}");
        if (database is < 0 or >= Limits.DatabasesMax)
            throw new StoreUnchangedException($"Database {database} does not exist: there are {Limits.DatabasesMax}. {Unchanged}");
        _records.Write(database, operation, arguments.Arguments);
    }

    /// <summary>Sets the script limit of the staged data. Otherwise the store keeps its own.</summary>
    public void SetScriptLimit(bool isLong) => StagedScripts.WriteScriptLimit(_records, isLong);

    /// <summary>Returns the store's state as a shard; null if it is none. It is at least as recent as this call.</summary>
    public ShardState? ReadShardState()
    {
        // SHARD STATE reports what one server has applied, so a write through that server precedes it.
        using var connection = new FailoverConnection(_servers);
        var replies = connection.ExecuteAll([Arg.Command("STAGE", "RENEW", _id), Arg.Command("SHARD", "STATE")]);
        if (replies[0].IsWorthRepeating())
            Require(replies[0]);
        return ShardReport.Parse(Require(replies[1])).State;
    }

    /// <summary>Throws if a commit would fail now: the area is gone, clients have added keys, or the definitions do not fit.</summary>
    public void RequireCommittable()
    {
        SendBeforeCommit("STAGE", "RENEW", _id);
        SendBeforeCommit(_begin);
    }

    /// <summary>Sends everything that has been staged so far.</summary>
    public void Flush()
    {
        for (var rest = _chunk.WrittenMemory; !rest.IsEmpty;)
        {
            var accepted = (int)(SendBeforeCommit("STAGE", "APPEND", _id, _offset, rest).Integer - _offset);
            _checksum = Crc32C.Append(_checksum, rest.Span[..accepted]);
            _offset += accepted;
            rest = rest[accepted..];
        }

        _chunk.ResetWrittenCount();
        _chunkWork = 0;
    }

    /// <summary>Makes the staged data visible in place of the old data, and returns the number of keys.</summary>
    /// <param name="holdExpiry">True if no key may expire until this client is disposed.</param>
    public long Commit(bool holdExpiry = false)
    {
        var keys = Commit(holdExpiry ? ["HOLD"] : []);
        _needsEnd = holdExpiry;
        return keys;
    }

    /// <summary>Returns users as the commit sends them. Throws if the servers are known to refuse them.</summary>
    public byte[] EncodeUsers(UserList users)
    {
        var encoded = UserArgument.Encode(users, _features ?? Features.V5);
        return _features is null || UserArgument.Decode(encoded, _features, out _) is null ? encoded : throw new StoreUnchangedException(
            $"A server runs an earlier release, which would misread one of the backup's users. {Unchanged} Upgrade all servers first.");
    }

    /// <summary>Replaces the users in the same step as the data.</summary>
    public long Commit(UserList users)
    {
        var keys = Commit(["USERS", new ReadOnlyMemory<byte>(EncodeUsers(users))]);
        _needsEnd = false;
        return keys;
    }

    /// <summary>Throws if the area, or its hold on expiry, has timed out or was replaced.</summary>
    public void ThrowIfLost()
    {
        if (_lost is { } reason)
            throw new IOException($"The servers have ended this transfer: {reason}");
    }

    /// <summary>Drops the area unless it was committed, and lets keys expire again.</summary>
    public void Dispose()
    {
        _stop.Set();
        try
        {
            if (_needsEnd)
                Send(ShortTimeout, "STAGE", "END", _id);
        }
        catch (IOException)
        {
            // The area times out by itself.
        }

        _connection.Dispose();
    }

    private static RespValue Require(RespValue reply) => !reply.IsError ? reply : throw new StoreUnchangedException(Explain(reply.Text));

    private static string Explain(string error) => error.Split(' ') switch
    {
        ["NOTEMPTY", "the", "store", "holds", var keys, ..] => $"The store holds {keys} keys. {Unchanged} Use --force to replace them.",
        ["ERR", "unknown", "command", ..] =>
            $"The servers run a release without staging. {Unchanged} Upgrade them first, or use the program of their release.",
        ["ERR", "syntax", "error"] =>
            $"A server runs an earlier release. {Unchanged} Upgrade all servers first, or use the program of their release.",
        ["ERR", "no", "such", "staging", ..] =>
            $"The servers have dropped the staged data after a timeout, for another restore or import, or at an upgrade. {Unchanged}",
        ["OOM", ..] =>
            "The new data, together with any old data, exceeds max-memory. With tiering, it exceeds max-data, or the part of max-memory "
                + $"for what cannot be cold. {Unchanged} {Restorer.MemoryAdvice}",
        _ => $"{error.TrimEnd('.')}. {Unchanged}",
    };

    private long Commit(object[] options)
    {
        Flush();
        RespValue reply;
        try
        {
            reply = Send(Timeout, ["STAGE", "COMMIT", _id, _offset, _checksum, .. options]);
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"The outcome is unknown: the store holds either all old data or all new data. {failure.Message}", failure);
        }

        return Require(reply).Integer;
    }

    private void Append(ReadOnlySpan<byte> record, long work)
    {
        while (!record.IsEmpty)
        {
            var length = Math.Min(record.Length, _chunkBytes - _chunk.WrittenCount);
            _chunk.Write(record[..length]);
            record = record[length..];
            if (_chunk.WrittenCount == _chunkBytes)
                Flush();
        }

        // Other clients wait while a chunk is applied, so a chunk of many small elements is cut short.
        _chunkWork += work;
        if (_chunkWork >= Limits.EntryWorkBytesMax)
            Flush();
    }

    private RespValue Send(TimeSpan timeout, params object[] command) => _connection.ExecuteIdempotent(timeout, Arg.Command(command));

    private RespValue SendBeforeCommit(params object[] command)
    {
        RespValue reply;
        try
        {
            reply = Send(Timeout, command);
        }
        catch (IOException failure)
        {
            throw new StoreUnchangedException($"{failure.Message.TrimEnd('.')}. {Unchanged}", failure);
        }

        return Require(reply);
    }

    /// <summary>Keeps the area alive while the caller waits for its source.</summary>
    private void Renew()
    {
        using var connection = new ServerRotation(_servers) { ReplyTimeout = ReplyTimeout };
        while (_lost is null && !_stop.Wait(ShortTimeout))
        {
            try
            {
                if (connection.ExecuteIdempotent(Timeout, Arg.Command("STAGE", "RENEW", _id)) is { IsError: true } refusal)
                    _lost = refusal.Text;
            }
            catch (IOException failure)
            {
                _lost = failure.Message;
            }
        }
    }
}
