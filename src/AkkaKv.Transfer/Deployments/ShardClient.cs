using System.Diagnostics;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Sends SHARD commands to one cluster that is a shard or is to become one. It leaves a server that fails or is not ready. Not thread-safe.
/// </summary>
/// <param name="named">At least one server. The others are reached with the same login and TLS settings.</param>
internal sealed class ShardClient(IEnumerable<ServerAddress> named) : IDisposable
{
    /// <summary>A server that takes this long is frozen, or cut off from its leader.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a command is repeated. It outlasts a failover and the restart of a server.</summary>
    private static readonly TimeSpan SubmitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A healthy store needs less than this to change its leader.</summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly ServerRotation _servers = new(named) { ReplyTimeout = ReplyTimeout };

    /// <summary>The server of the last report.</summary>
    public ServerAddress Server => _servers.Current;

    /// <summary>All known servers, beginning with <see cref="Server"/>.</summary>
    public IReadOnlyList<ServerAddress> Servers => _servers.All;

    /// <summary>A server that accepts connections, but has sent no report in the last <see cref="Read"/>; or null.</summary>
    public ServerFailure? Refusal { get; private set; }

    /// <summary>Returns false for the report of another cluster, to which an announced address may lead from this machine.</summary>
    public Func<ShardReport, bool> IsExpected { get; set; } = static _ => true;

    /// <summary>Adds the servers of a listing to those that are tried.</summary>
    public void Learn(ShardListing listing) => _servers.Add(listing.Servers.Select(server => DeploymentMap.AddressOf(server, Server)));

    /// <summary>Returns the report of a ready server, or else that of any server.</summary>
    /// <exception cref="IOException">No server has sent a report. The message has the reason for each.</exception>
    public ShardReport Read()
    {
        var report = ReadAny(out var failures);
        if (report is null && _servers.TryAwaitBusy(Servers))
            report = ReadAny(out failures);
        Refusal = failures.Find(static failure => !failure.IsAbsent);
        return report ?? throw new IOException($"Could not query {string.Join(", ", failures)}.");
    }

    /// <summary>Like <see cref="Read"/>, but gives the store time to change its leader.</summary>
    /// <param name="timeout">Null for the time that a healthy store needs.</param>
    public ShardReport ReadAfterFailover(TimeSpan? timeout = null)
    {
        // The bound is a time, because each frozen server adds seconds to a read.
        var report = Read();
        var started = Stopwatch.GetTimestamp();
        while (report is not { IsReady: true, Listing: not null } && Stopwatch.GetElapsedTime(started) < (timeout ?? FailoverTimeout))
        {
            Thread.Sleep(PollInterval);
            report = Read();
        }

        return report;
    }

    /// <summary>Returns the report of a ready server.</summary>
    /// <exception cref="IOException">No server is ready. The message has the cluster's condition.</exception>
    public ShardReport ReadReady()
    {
        var report = ReadAfterFailover();
        return report.IsReady ? report : throw new IOException($"{Server} is not ready: {report.NotReadyReason}.");
    }

    /// <summary>Repeats an idempotent command until it succeeds.</summary>
    /// <returns>The reply, and a report from the same server, which therefore includes the command's effect.</returns>
    /// <exception cref="IOException">The cluster refuses the command, or has not confirmed it in time.</exception>
    public (RespValue Reply, ShardReport Report) Submit(OwnedRequest request)
    {
        ReadOnlyMemory<byte>[] command = [.. Enumerable.Range(0, request.Arguments.Count).Select(index => request[index])];
        try
        {
            return _servers.Repeat(SubmitTimeout, () => SubmitOnce(command));
        }
        catch (ServerLostException lost)
        {
            throw new IOException($"The change may or may not have been made: {lost.Message.TrimEnd('.')}. Run the command again.", lost);
        }
    }

    /// <summary>Returns the fields of MEMBER ROSTER, which include the settings that all servers of the cluster share.</summary>
    /// <exception cref="IOException">The server refuses the command.</exception>
    public Dictionary<string, string> ReadSharedSettings() => _servers.Execute(Arg.Command("MEMBER", "ROSTER")).ThrowIfError().ToFields();

    public StoreMemory ReadMemory() => StoreMemory.Parse(_servers.Execute(Arg.Command("INFO", "memory"), isRead: true));

    /// <summary>Returns false also for a user who may not list the search indexes.</summary>
    public bool HasIndexes() => _servers.Execute(Arg.Command("FT._LIST"), isRead: true).Items.Count > 0;

    /// <summary>Gives a parameter the value that another store has, unless either lacks the parameter or does not show it.</summary>
    /// <exception cref="IOException">This store refuses the value.</exception>
    public void CopyParameter(string name, ShardClient source)
    {
        if (source.ReadParameter(name) is { } value && ReadParameter(name) is { } own && own != value)
            Submit(new OwnedRequest("CONFIG", Arg.Command("SET", name, value)));
    }

    public void Dispose() => _servers.Dispose();

    private string? ReadParameter(string name) =>
        _servers.Execute(Arg.Command("CONFIG", "GET", name), isRead: true).ToFields().GetValueOrDefault(name);

    private (RespValue Reply, ShardReport Report) SubmitOnce(ReadOnlyMemory<byte>[] command)
    {
        RequireReady();
        var reply = _servers.Execute(command);
        if (!reply.IsError)
            return (reply, RequireReady());
        var failure = $"{Server} replied: {reply.Text}";
        throw ErrorReplies.KindOf(reply.Text) == ErrorKind.Permanent ? new IOException(failure) : new ServerLostException(failure);
    }

    private ShardReport RequireReady() =>
        ReadCurrent() is { IsReady: true } report ? report : throw new ServerLostException($"{Server} is not ready");

    /// <summary>Among servers that are not ready, prefers one that has the shard's data. Returns null if none has sent a report.</summary>
    private ShardReport? ReadAny(out List<ServerFailure> failures)
    {
        (ServerAddress Server, ShardReport? Report) best = (Server, null);
        _servers.TryEach(IsReady, out failures);
        _servers.MoveTo(best.Server);
        return best.Report;

        bool IsReady()
        {
            var report = ReadCurrent();
            if (best.Report is null || RankOf(report).CompareTo(RankOf(best.Report)) > 0)
                best = (Server, report);
            return report.IsReady;
        }

        static (bool, bool, bool) RankOf(ShardReport report) => (report.IsReady, report.MayHaveShardData, report.State is not null);
    }

    /// <exception cref="ServerLostException">The server has not sent a report of this cluster.</exception>
    private ShardReport ReadCurrent()
    {
        var reply = _servers.Execute(Arg.Command("SHARD", "STATE"));
        if (reply.IsUnknownCommand())
            throw new ServerLostException("it runs a release without shards; upgrade all its servers first");
        try
        {
            var report = ShardReport.Parse(reply.ThrowIfError());
            return IsExpected(report) ? report : throw new ServerLostException("another store answers there") { IsAbsent = true };
        }
        catch (IOException refusal)
        {
            throw new ServerLostException(refusal.Message, refusal);
        }
    }
}
