using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Backups;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// A position in the committed log of one store, which it reads from whichever server can serve it. What it returns always continues what
/// it has returned before. Methods throw <see cref="IOException"/> if no server can serve it at present.
/// </summary>
/// <param name="cluster">The store; null for that of the first server that answers.</param>
internal sealed class LogTail(ImmutableArray<ServerAddress> named, ClusterId? cluster = null) : IDisposable
{
    /// <summary>How often each address is asked for an entry that it lacks. That of a load balancer leads to several servers.</summary>
    private const int Rounds = 5;

    /// <summary>A frozen server delays the log for this long.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(3), ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long a server's disk gets to store what the others have committed.</summary>
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait without progress for a failing server, if it alone may still have an entry.</summary>
    private static readonly TimeSpan LastServerTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DiskPause = TimeSpan.FromMilliseconds(5), MembersInterval = TimeSpan.FromSeconds(2);

    private ServerRotation _rotation = RotationOf(named);
    private ImmutableArray<ServerAddress> _members = [];
    private long? _goneSince, _membersReadAt;

    /// <summary>An epoch whose entries are known to continue the one at <see cref="Index"/>.</summary>
    private string? _confirmedEpoch;
    private Epoch? _epoch;

    /// <summary>The last entry that has been read or skipped.</summary>
    public LogIndex Index { get; private set; }

    /// <summary>The server that has answered last.</summary>
    public ServerAddress Server { get; private set; } = named[0];

    /// <summary>The addresses at which the store is looked for. Any thread may set them.</summary>
    public ImmutableArray<ServerAddress> Named { get; set; } = named;

    /// <summary>These and the members that the store has reported, after the one that has answered last. For any thread.</summary>
    public IEnumerable<ServerAddress> Servers =>
        Named.Union(_members).OrderBy(server => (server.Host, server.Port) != (Server.Host, Server.Port));

    /// <param name="epoch">That of the entry; null if it is unknown.</param>
    public void MoveTo(LogIndex index, Epoch? epoch) => (Index, _epoch, _confirmedEpoch) = (index, epoch, null);

    /// <summary>Returns a position that no acknowledged write follows.</summary>
    /// <exception cref="InvalidDataException">The store's log does not have the last entry that was read.</exception>
    public CommittedPosition ReadEnd()
    {
        if (Servers.Select(WithTimeout).ToList() is var servers && !servers.ToHashSet().SetEquals(_rotation.All))
        {
            _rotation.Dispose();
            _rotation = RotationOf(servers);
        }

        CommittedPosition end = null!;
        if (!_rotation.TryEach(TryRead, out var failures))
            throw Unavailable(failures);

        // Only one leader writes the entries of an epoch, so logs can part only where the epoch changes.
        if (end.Index < Index || (end.Epoch != _confirmedEpoch && _epoch is { } epoch && Index > LogIndex.Zero
            && Read(Index.Previous, end) is { } own && EntryCodec.ReadPosition(own.Span).Epoch != epoch))
        {
            throw new InvalidDataException(
                $"The log of store {cluster} does not continue entry {Index}, as if its data had been replaced with an older copy.");
        }

        _confirmedEpoch = end.Epoch;
        return end;

        bool TryRead()
        {
            var reply = Execute("BACKUP", "POSITION");
            end = CommittedPosition.TryParse(reply) ?? throw Refused(reply);
            if (end.Cluster != (cluster ??= end.Cluster))
                throw new ServerLostException("it belongs to another store");
            ReadMembersIfDue();
            Server = _rotation.Current;
            return true;
        }
    }

    /// <summary>Reads at least one entry, and none after an end. Returns false if no server has the next one any more.</summary>
    /// <param name="append">Takes encoded entries, and returns the position of the last.</param>
    public bool TryRead(CommittedPosition end, Func<ReadOnlyMemory<byte>, LogPosition> append)
    {
        if (Read(Index, end) is not { } entries)
            return false;
        var last = append(entries);
        (Index, _epoch, _goneSince) = (last.Index, last.Epoch, null);
        return true;
    }

    public void Dispose() => _rotation.Dispose();

    private static ServerAddress WithTimeout(ServerAddress server) => server with { ConnectTimeout = ConnectTimeout };

    private static ServerRotation RotationOf(IEnumerable<ServerAddress> servers) =>
        new(servers.Select(WithTimeout)) { ReplyTimeout = ReplyTimeout };

    private static ServerLostException Refused(RespValue reply) =>
        new(reply.Text.StartsWith("ERR unknown subcommand", StringComparison.Ordinal) ? "it runs a release before 0.5.0" : reply.Text);

    private static IOException Unavailable(List<ServerFailure> failures) =>
        new($"No server can send its log: {string.Join(", ", failures)}.");

    private void ReadMembersIfDue()
    {
        if (_membersReadAt is { } last && Stopwatch.GetElapsedTime(last) < MembersInterval)
            return;
        _membersReadAt = Stopwatch.GetTimestamp();
        if (Execute("SHARD", "STATE") is { IsError: false } reply && ShardReport.Parse(reply) is { IsReady: true, Listing: { } listing })
            _members = [.. listing.Servers.Select(server => DeploymentMap.AddressOf(server, Named[0]))];
    }

    private ReadOnlyMemory<byte>? Read(LogIndex after, CommittedPosition end)
    {
        RespValue? reply = null;
        List<ServerFailure> failures = [];
        for (var round = 0; round < Rounds && failures.Count == 0; round++)
        {
            if (_rotation.TryEach(TryRead, out failures))
                return reply!.Bytes;
        }

        var isGone = failures.Count < _rotation.All.Count;
        if (!isGone || (failures.Count > 0 && Stopwatch.GetElapsedTime(_goneSince ??= Stopwatch.GetTimestamp()) < LastServerTimeout))
            throw Unavailable(failures);
        return null;

        bool TryRead()
        {
            var started = Stopwatch.GetTimestamp();
            while ((reply = Execute("BACKUP", "LOG", $"{after}", $"{end.Index}", end.Epoch)) is { IsError: false, Bytes.IsEmpty: true })
            {
                if (Stopwatch.GetElapsedTime(started) > DiskTimeout)
                    throw new ServerLostException("its disk is behind");
                Thread.Sleep(DiskPause);
            }

            return !reply.IsError || (reply.HasErrorPrefix("GONE") ? false : throw Refused(reply));
        }
    }

    private RespValue Execute(params string[] command) => _rotation.Execute(Arg.Command(command), isRead: true);
}
