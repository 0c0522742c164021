using System.Diagnostics;
using AkkaKv.Cli;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Sends SHARD commands to one store, and leaves a server that fails or is not ready. Not thread-safe.</summary>
/// <param name="named">At least one server. The others are reached with the same login and TLS settings.</param>
internal sealed class StoreClient(IEnumerable<ServerAddress> named) : IDisposable
{
    /// <summary>A server that takes this long is frozen, or cut off from its leader.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a command is repeated. It outlasts a failover and the restart of a server.</summary>
    private static readonly TimeSpan SubmitTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly List<ServerAddress> _servers = [.. named];
    private FailoverConnection? _connection;

    /// <summary>A server that has answered late when no other did, and is waited for.</summary>
    private ServerAddress? _busy;

    /// <summary>The server of the last report.</summary>
    public ServerAddress Server => _servers[0];

    /// <summary>All known servers, beginning with <see cref="Server"/>.</summary>
    public IReadOnlyList<ServerAddress> Servers => _servers;

    /// <summary>Returns false for the report of another store, to which an announced address may lead from this machine.</summary>
    public Func<ShardReport, bool> IsExpected { get; set; } = static _ => true;

    /// <summary>Adds the servers of a listing to those that are tried.</summary>
    public void Learn(ShardListing listing) =>
        _servers.AddRange([.. listing.Servers.Select(server => DeploymentMap.AddressOf(server, Server)).Except(_servers)]);

    /// <summary>Returns the report of a ready server, or else that of any server.</summary>
    /// <exception cref="IOException">No server has sent a report. The message has the reason for each.</exception>
    public ShardReport Read()
    {
        try
        {
            return ReadAny();
        }
        catch (IOException)
        {
            if (BusyServers.AwaitFirst(_servers) is not { } busy)
                throw;
            _busy = busy;
            while (Server != busy)
                MoveToNextServer();
            return ReadAny();
        }
    }

    /// <summary>Repeats an idempotent command until it succeeds.</summary>
    /// <returns>The reply, and a report from the same server, which therefore includes the command's effect.</returns>
    /// <exception cref="IOException">The store refuses the command, or has not confirmed it in time.</exception>
    public (RespValue Reply, ShardReport Report) Submit(OwnedRequest request)
    {
        ReadOnlyMemory<byte>[] command = [.. Enumerable.Range(0, request.Arguments.Count).Select(index => request[index])];
        for (var started = Stopwatch.GetTimestamp(); ; MoveToNextServer(), Thread.Sleep(Backoff))
        {
            var (failure, isFinal) = ($"{Server} is not ready", false);
            try
            {
                if (ReadCurrent().IsReady)
                {
                    var reply = Connection.Execute(command);
                    if (reply.IsError)
                        (failure, isFinal) = ($"{Server} replied: {reply.Text}", !IsWorthRepeating(reply.Text));
                    else if (ReadCurrent() is { IsReady: true } report)
                        return (reply, report);
                }
            }
            catch (Exception e) when (e is ServerLostException or IOException)
            {
                failure = e.Message.TrimEnd('.');
            }

            if (isFinal)
                throw new IOException(failure);
            if (Stopwatch.GetElapsedTime(started) >= SubmitTimeout)
                throw new IOException($"The change may or may not have been made: {failure}. Run the command again.");
        }
    }

    /// <summary>Returns the fields of MEMBER ROSTER, which include the settings that all servers of the store share.</summary>
    /// <exception cref="IOException">The server refuses the command.</exception>
    public Dictionary<string, string> ReadSharedSettings() => Connection.Execute("MEMBER", "ROSTER").ThrowIfError().Items.Chunk(2)
        .ToDictionary(static pair => pair[0].Text, static pair => pair[^1].Text);

    public StoreMemory ReadMemory() => StoreMemory.Parse(Connection.Execute("INFO", "memory"));

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private FailoverConnection Connection =>
        _connection ??= new FailoverConnection([Server]) { ReplyTimeout = ReplyTimeout, IsPatient = Server == _busy };

    private static bool IsWorthRepeating(string error) =>
        KeyValueStoreException.FromError(error) is { IsTransient: true } or { IsUncertain: true };

    private ShardReport ReadAny()
    {
        (ServerAddress Server, ShardReport Report)? unready = null;
        var failures = new List<string>();
        for (var tried = 0; tried < _servers.Count; tried++, MoveToNextServer())
        {
            try
            {
                var report = ReadCurrent();
                if (report.IsReady)
                    return report;
                if (unready?.Report.State is null)
                    unready = (Server, report);
            }
            catch (Exception e) when (e is ServerLostException or IOException)
            {
                failures.Add($"{Server} ({(e as ServerLostException)?.Reason ?? e.Message})");
            }
        }

        var best = unready ?? throw new IOException($"Could not query {string.Join(", ", failures)}.");
        while (Server != best.Server)
            MoveToNextServer();
        return best.Report;
    }

    private ShardReport ReadCurrent()
    {
        var reply = Connection.Execute("SHARD", "STATE");
        if (reply.IsError && reply.Text.StartsWith("ERR unknown command", StringComparison.Ordinal))
            throw new IOException("it runs a release without shards; upgrade all its servers first");
        var report = ShardReport.Parse(reply.ThrowIfError());
        return IsExpected(report) ? report : throw new IOException("another store answers there");
    }

    private void MoveToNextServer()
    {
        Dispose();
        _servers.Add(_servers[0]);
        _servers.RemoveAt(0);
    }
}
