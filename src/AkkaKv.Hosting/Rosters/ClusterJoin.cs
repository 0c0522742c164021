using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Hosting;

/// <summary>
/// Stores a running cluster's roster in a server's data directory, so that the server starts as a member and never bootstraps (M9).
/// </summary>
internal sealed class ClusterJoin(KeyValueStoreOptions options, JoinOptions join)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly RosterClient _client = new(options, join);
    private readonly HashSet<string> _reported = [];

    private IFileSystem Files => LocalFiles.In(options.DataDirectory, EventLoop.IsPortable);

    /// <exception cref="ConfigurationProblemException">The server cannot join; the message names the cause.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            var (identity, stored) = Directory.Exists(options.DataDirectory)
                ? (StartingRoster.ReadIdentity(Files), RosterFile.Read(Files))
                : (null, null);
            var cluster = identity?.ClusterId ?? ClusterId.None;
            if (cluster != ClusterId.None || stored is not null)
                await RefreshAsync(cluster, stored, cancellation).ConfigureAwait(false);
            else
                await EnterAsync(identity?.Server, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreRefusedException or StorageFailureException)
        {
            throw new ConfigurationProblemException(e.Message, e);
        }
    }

    /// <summary>Waits until the server has been added. Nothing is written before the settings are known to match.</summary>
    private async Task EnterAsync(ReplicaId? slot, CancellationToken cancellation)
    {
        while (true)
        {
            foreach (var server in join.Servers)
            {
                try
                {
                    if (TryEnter(await _client.FetchAsync(server, cancellation).ConfigureAwait(false), slot)) return;
                    Report($"Waiting for server {options.ServerId} to be added to the cluster (akkakv member add)");
                }
                catch (IOException problem)
                {
                    Report($"Waiting for the cluster at {problem.Message}");
                }
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }

    private bool TryEnter(FetchedRoster fetched, ReplicaId? slot)
    {
        var differences = SharedSettings.Of(options)
            .Where(own => fetched.Settings.GetValueOrDefault(own.Name, own.Value) != own.Value)
            .Select(own => $"{own.Name} is {own.Value} here, but {fetched.Settings[own.Name]} in the cluster").ToList();
        if (differences.Count > 0)
            throw new ConfigurationProblemException($"Cannot join: {string.Join("; ", differences)}. Use the cluster's configuration");

        // One of the configured servers needs no roster to be refilled.
        if (fetched.Roster is not { } roster)
        {
            return fetched.Settings.GetValueOrDefault(SharedSettings.ConfigurationHash) == SharedSettings.HashOf(options)
                && options.Servers.Any(server => server.Id == options.ServerId);
        }

        if (!roster.Members.Any(member => member.Id == options.ServerId && !roster.Leaving.Contains(member.Slot))) return false;
        new ClusterPortGuard(StartingRoster.Apply(options, roster, slot)).Enforce();
        Store(roster);
        Report($"Joining cluster {fetched.Cluster} as server {options.ServerId}");
        return true;
    }

    /// <summary>Makes one attempt. All servers may be restarting, so a member must be able to start without the others.</summary>
    private async Task RefreshAsync(ClusterId cluster, Roster? stored, CancellationToken cancellation)
    {
        foreach (var server in join.Servers)
        {
            FetchedRoster fetched;
            try
            {
                fetched = await _client.FetchAsync(server, cancellation).ConfigureAwait(false);
            }
            catch (Exception problem) when (problem is IOException or ConfigurationProblemException)
            {
                ReportNotRefreshed(problem);
                continue;
            }

            if (cluster != ClusterId.None && fetched.Cluster != cluster.ToString())
            {
                throw new ConfigurationProblemException(
                    $"Cannot join: the data in {options.DataDirectory} belongs to cluster {cluster}, but {server.Host}:{server.Port} is in "
                    + $"cluster {fetched.Cluster}. Use an empty data directory");
            }

            if (fetched.Roster?.Version > (stored?.Version ?? 0)) StoreUnlessDiskIsFull(fetched.Roster!);
            return;
        }
    }

    private void Store(Roster roster)
    {
        var files = Files;
        using var directoryLock = files.Lock(FileNames.Lock);
        RosterFile.Write(files, roster);
    }

    private void StoreUnlessDiskIsFull(Roster roster)
    {
        try
        {
            Store(roster);
        }
        catch (StorageFailureException problem) when (problem.IsDiskFull)
        {
            ReportNotRefreshed(problem);
        }
    }

    private void ReportNotRefreshed(Exception problem) =>
        Report($"Could not refresh the list of servers, which is not required to start ({problem.Message})");

    private void Report(string line)
    {
        if (_reported.Add(line)) join.OnProgress?.Invoke(line);
    }
}
