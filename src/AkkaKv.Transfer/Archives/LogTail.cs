using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Backups;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Reads the committed log of one store from whichever of its servers can serve it. Methods throw <see cref="IOException"/> if none can at
/// present.
/// </summary>
internal sealed class LogTail(IEnumerable<ServerAddress> servers) : IDisposable
{
    /// <summary>How often each address is asked for an entry that it lacks. That of a load balancer leads to several servers.</summary>
    private const int Rounds = 5;

    /// <summary>A frozen server delays the log for this long.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How long a server's disk gets to store what the others have committed.</summary>
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for a failing server, if it alone may still have the next entry.</summary>
    private static readonly TimeSpan LastServerTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DiskPause = TimeSpan.FromMilliseconds(5);

    private readonly ServerRotation _servers = new(servers) { ReplyTimeout = ReplyTimeout };
    private long? _goneSince;

    /// <inheritdoc cref="ServerRotation.Add"/>
    public void Add(IEnumerable<ServerAddress> others) => _servers.Add(others);

    /// <summary>Returns a position that no acknowledged write follows.</summary>
    public CommittedPosition ReadPosition()
    {
        CommittedPosition? position = null;
        return _servers.TryEach(TryRead, out var failures) ? position! : throw Unavailable(failures);

        bool TryRead()
        {
            var reply = Execute("BACKUP", "POSITION");
            position = CommittedPosition.TryParse(reply) ?? throw Refused(reply);
            return true;
        }
    }

    /// <summary>Returns at least one encoded entry after an index, and none after a position; null if all servers lack them.</summary>
    public ReadOnlyMemory<byte>? Read(LogIndex after, CommittedPosition end)
    {
        RespValue? reply = null;
        List<ServerFailure> failures = [];
        for (var round = 0; round < Rounds && failures.Count == 0; round++)
        {
            if (!_servers.TryEach(TryRead, out failures))
                continue;
            _goneSince = null;
            return reply!.Bytes;
        }

        var isGone = failures.Count < _servers.All.Count;
        if (!isGone || (failures.Count > 0 && Stopwatch.GetElapsedTime(_goneSince ??= Stopwatch.GetTimestamp()) < LastServerTimeout))
            throw Unavailable(failures);
        _goneSince = null;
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

    public void Dispose() => _servers.Dispose();

    private static ServerLostException Refused(RespValue reply) =>
        new(reply.Text.StartsWith("ERR unknown subcommand", StringComparison.Ordinal) ? "it runs a release before 0.5.0" : reply.Text);

    private static IOException Unavailable(List<ServerFailure> failures) =>
        new($"No server can send its log: {string.Join(", ", failures)}.");

    private RespValue Execute(params string[] command) => _servers.Execute(Arg.Command(command), isRead: true);
}
