using System.Globalization;
using System.Text;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// The link to one source server, for which this process is a replica: a snapshot, then every change in order. Failures throw
/// <see cref="IOException"/>.
/// </summary>
internal sealed class ReplicationLink : IDisposable
{
    private const string EndMarkPrefix = "$EOF:";

    /// <summary>Valkey chooses the RDB version by the replica's version, and an older one cannot hold expiring hash fields.</summary>
    private const string ValkeyVersion = "9.0.0";

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    private readonly SourceConnection _source;
    private readonly Timer _heartbeat;
    private ChangeReader? _changes;
    private string _replicationId = "";

    /// <summary>The replication offset minus the offset in the connection's input.</summary>
    private long _offsetBase;
    private long _applied = -1;

    public ReplicationLink(SourceAddress address)
    {
        _source = new SourceConnection(address);
        _heartbeat = new Timer(_ => Acknowledge());
    }

    public SourceAddress Address => _source.Address;

    /// <summary>The replication offset at which the snapshot was taken.</summary>
    public long SnapshotOffset { get; private set; }

    /// <summary>The replication offset up to which the target has everything; -1 until the snapshot is committed there.</summary>
    public long AppliedOffset
    {
        get => Volatile.Read(ref _applied);
        set => Volatile.Write(ref _applied, value);
    }

    /// <summary>Requests a full synchronization and loads its snapshot.</summary>
    public void LoadSnapshot(ImportSink sink)
    {
        // A source may refuse any of these options; PSYNC decides.
        _source.Call("REPLCONF", "listening-port", "0");
        _source.Call("REPLCONF", "capa", "eof", "capa", "psync2");
        _source.Call("REPLCONF", "version", ValkeyVersion);
        try
        {
            _source.Send(Arg.Command("PSYNC", "?", "-1"));
            var reply = ReadLine();
            if (reply.Split(' ') is not ["+FULLRESYNC", var id, var digits] || !TryParse(digits, out var offset))
                throw new IOException($"The source {Address} refused PSYNC: {reply.TrimStart('-')}. Import without --follow.");
            _replicationId = id;
            SnapshotOffset = offset;
            _heartbeat.Change(HeartbeatInterval, HeartbeatInterval);
            _changes = new ChangeReader(_source.Input, ReadSnapshot(sink).StreamDatabase);
            _offsetBase = offset - _source.Input.Offset;
        }
        catch (Exception e) when (SourceConnection.IsLinkFailure(e))
        {
            throw _source.Describe(e);
        }
    }

    /// <summary>Waits for the next command or transaction, and returns it with the replication offset of its end.</summary>
    public (List<SourceChange> Changes, long EndOffset) Read()
    {
        try
        {
            return (_changes!.Read(), _offsetBase + _source.Input.Offset);
        }
        catch (Exception e) when (e is IOException || SourceConnection.IsLinkFailure(e))
        {
            throw _source.Describe(e);
        }
    }

    /// <summary>
    /// Reports <see cref="AppliedOffset"/>, which WAIT at the source relies on. Before there is one, a line feed keeps the link alive.
    /// </summary>
    public void Acknowledge()
    {
        try
        {
            if (AppliedOffset is >= 0 and var offset)
                _source.Send(Arg.Command("REPLCONF", "ACK", offset));
            else
                _source.SendBytes("\n"u8);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The reader reports a broken link, after the changes that arrived before it broke.
        }
    }

    /// <summary>Asks the source on a new connection how far its replication stream has got. Returns null if it refuses INFO.</summary>
    public long? QuerySourceOffset()
    {
        using var connection = new SourceConnection(Address);
        if (connection.Info("replication") is not { } info || !TryParse(info.GetValueOrDefault("master_repl_offset"), out var offset))
            return null;
        return info.GetValueOrDefault("master_replid") == _replicationId
            ? offset
            : throw new IOException($"The source {Address} has restarted or failed over.");
    }

    public void Dispose()
    {
        _heartbeat.Dispose();
        _source.Dispose();
    }

    private static bool TryParse(string? digits, out long number) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    /// <summary>A snapshot from disk is preceded by its length. A diskless one is preceded and followed by a random mark.</summary>
    private RdbFile ReadSnapshot(ImportSink sink)
    {
        var header = ReadLine();
        var input = _source.Input;
        if (!header.StartsWith('$'))
            throw new IOException($"The source {Address} sent no snapshot: {header.TrimStart('-')}");
        var snapshot = new RdbFile(input, sink) { PrecedesCommands = true };
        var start = input.Offset;
        snapshot.Load();
        var isComplete = header.StartsWith(EndMarkPrefix, StringComparison.Ordinal)
            ? header == EndMarkPrefix + Encoding.UTF8.GetString(input.ReadBytes(header.Length - EndMarkPrefix.Length).Span)
            : TryParse(header[1..], out var length) && length == input.Offset - start;
        if (!isComplete)
            throw new InvalidDataException("the snapshot does not end where its header says");
        return snapshot.HasSlotImport
            ? throw new IOException($"The source {Address} is migrating slots. Import when the resharding has finished.")
            : snapshot;
    }

    /// <summary>Skips the line feeds that the source sends while it prepares the snapshot.</summary>
    private string ReadLine()
    {
        while (_source.Input.Peek() == '\n')
            _source.Input.ReadByte();
        return _source.Input.ReadLine();
    }
}
