using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Hosting;

/// <summary>The outcome of one attempt to join.</summary>
internal enum JoinResult
{
    /// <summary>The server can start as a member.</summary>
    Joined,

    /// <summary>No server that has data has answered.</summary>
    NoCluster,

    /// <summary>A cluster has answered, and does not list the server.</summary>
    NotAdded,
}

/// <summary>
/// Stores a running cluster's roster in a server's data directory, so that the server starts as a member and never bootstraps (M9).
/// </summary>
internal sealed class ClusterJoin
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly JoinOptions _join;
    private readonly ServerClient _client;
    private readonly HashSet<string> _reported = [];

    /// <param name="options">The options of one server, without a roster.</param>
    /// <param name="join">How to reach the cluster.</param>
    public ClusterJoin(KeyValueStoreOptions options, JoinOptions join)
    {
        OptionsValidator.RequireInRange(options.ServerId, 1, byte.MaxValue, "--server");
        (Options, _join) = (options with { Join = join.Servers }, join);
        _client = new ServerClient(join.WithDefaultsOf(options));
    }

    public KeyValueStoreOptions Options { get; }

    /// <summary>
    /// Whether the addresses are those of the setting <c>join</c>. They are ignored once the server has data. A refused login is then no
    /// error, because they may include other empty servers, which do not know the cluster's users.
    /// </summary>
    public bool IsFromSetting { get; init; }

    /// <summary>Why the last attempt could not use a cluster that has answered, and what to do; otherwise null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the server has addresses of its own, at which it can wait for <c>init</c> or for its cluster.</summary>
    public bool CanStartUnjoined => IsConfigured && !RosterFile.ExistsIn(Options.DataDirectory);

    private bool IsConfigured => Options.Servers.Any(server => server.Id == Options.ServerId);

    private IFileSystem Files => LocalFiles.In(Options.DataDirectory);

    /// <summary>Waits until the server has been added, and returns the options with which it starts.</summary>
    /// <exception cref="ConfigurationProblemException">The server cannot join; the message names the cause.</exception>
    public async Task<KeyValueStoreOptions> RunAsync(CancellationToken cancellation)
    {
        while (await TryAsync(cancellation).ConfigureAwait(false) != JoinResult.Joined)
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        return StartingRoster.Apply(Options);
    }

    /// <summary>Asks each address once. Nothing is written before the settings are known to match.</summary>
    /// <exception cref="ConfigurationProblemException">The server cannot join; the message names the cause.</exception>
    public async Task<JoinResult> TryAsync(CancellationToken cancellation)
    {
        try
        {
            var (identity, stored) = Directory.Exists(Options.DataDirectory)
                ? (StartingRoster.ReadIdentity(Files), RosterFile.Read(Files))
                : (null, null);
            if (identity is null || EmptyStorage.IsIn(Files, identity))
                return await TryEnterAsync(stored, cancellation).ConfigureAwait(false);
            if (!IsFromSetting)
                await RefreshAsync(identity.ClusterId, stored, cancellation).ConfigureAwait(false);
            return JoinResult.Joined;
        }
        catch (Exception e) when (e is StorageRefusedException or StorageFailureException)
        {
            throw new ConfigurationProblemException(e.Message, e);
        }
    }

    /// <summary>
    /// Looks for the cluster while the server runs unjoined. Completes when the server must be restarted with a roster, which may give it
    /// another ordinal and address. It never completes if the server has become a member as it was configured.
    /// </summary>
    /// <exception cref="ConfigurationProblemException">The server cannot join; the message names the cause.</exception>
    public async Task WaitForRosterAsync(KeyValueStore store, CancellationToken cancellation)
    {
        while (store.View.Status.Stage != StoreStage.Initialized)
        {
            var (admitting, other) = await AskAsync(hasJoined: false, cancellation).ConfigureAwait(false);
            if (admitting?.Roster is not null && store.View.Status.Mode != StoreMode.Voter) return;
            if (admitting is null && other is not null) store.OnClaim(other);
            store.OnJoinProblem(Problem);
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        // A peer may have announced the roster first. A voter is a member already, whose cluster has changed since the last look.
        if (store.View.Status is not { Roster.IsLogged: true, Mode: StoreMode.Blank })
            await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(false);
    }

    private async Task<JoinResult> TryEnterAsync(Roster? stored, CancellationToken cancellation)
    {
        // The roster may come from a wrong cluster, which the setting no longer names. The right one sends it again.
        if (stored is not null && FindOtherAddress(stored) is not null)
        {
            var files = Files;
            using (files.Lock(FileNames.Lock)) RosterFile.Delete(files);
            stored = null;
        }

        // All servers may be restarting, so a server that has joined before must be able to start without the others.
        var hasJoined = stored is not null && Lists(stored);
        var (admitting, other) = await AskAsync(hasJoined, cancellation).ConfigureAwait(false);
        if (admitting is null)
            return other is not null ? JoinResult.NotAdded : hasJoined ? JoinResult.Joined : JoinResult.NoCluster;

        // One of the configured servers needs no roster to be refilled.
        if (admitting.Roster is not { } roster) return JoinResult.Joined;
        new ClusterPortGuard(StartingRoster.Apply(Options, roster, ordinal: null)).Enforce();
        if (hasJoined) StoreUnlessDiskIsFull(roster);
        else Store(roster);
        Report($"Joining cluster {admitting.Cluster} as server {Options.ServerId}");
        return JoinResult.Joined;
    }

    /// <summary>Returns the first reply that lists this server, and the last cluster that has answered without doing so.</summary>
    /// <param name="hasJoined">Whether the server has a roster already, so that no refusal keeps it from starting.</param>
    private async Task<(FetchedRoster? Admitting, Claim? Other)> AskAsync(bool hasJoined, CancellationToken cancellation)
    {
        Claim? other = null;
        Problem = null;
        foreach (var server in _join.Servers)
        {
            try
            {
                var fetched = await FetchAsync(server, cancellation).ConfigureAwait(false);
                if (FindRunningTwin(fetched, server) is { } twin)
                {
                    Problem = twin;
                    Report($"Waiting, because {twin}");
                    return (null, null);
                }

                if (Admits(fetched))
                {
                    Problem = null;
                    return (fetched, other);
                }

                other = new Claim(ClaimKind.Join, ServerClient.NameOf(server), fetched.Cluster, IsProven: false);
                Report($"Waiting for server {Options.ServerId} to be added to the cluster (akkakv member add)");
                if (fetched.Roster is null && IsConfigured)
                    Report("To refill one of the cluster's first servers instead, use the akkakv.servers that the others have");
            }
            catch (Exception problem) when (problem is IOException || (hasJoined && problem is ConfigurationProblemException))
            {
                Report($"Waiting for the cluster at {problem.Message}");
            }
        }

        return (null, other);
    }

    /// <exception cref="ConfigurationProblemException">The cluster has other settings.</exception>
    private bool Admits(FetchedRoster fetched)
    {
        var differences = SharedSettings.Of(Options)
            .Where(own => fetched.Settings.GetValueOrDefault(own.Name, own.Value) != own.Value)
            .Select(own => $"{own.Name} is {own.Value} here, but {fetched.Settings[own.Name]} in the cluster").ToList();
        if (differences.Count > 0)
            throw new ConfigurationProblemException($"Cannot join: {string.Join("; ", differences)}. Use the cluster's configuration");
        return fetched.Roster is { } roster
            ? Lists(roster)
            : IsConfigured && fetched.Settings.GetValueOrDefault(SharedSettings.ConfigurationHash) == SharedSettings.HashOf(Options);
    }

    /// <summary>A file that was copied from another cluster may still have that cluster's <c>join</c>, and the same ids.</summary>
    private string? FindRunningTwin(FetchedRoster fetched, DnsEndPoint server) =>
        fetched.Roster is { } roster && fetched.Running.Contains($"{Options.ServerId}") && FindOtherAddress(roster) is { } address
            ? $"cluster {fetched.Cluster} at {ServerClient.NameOf(server)} has a running server {Options.ServerId} at {address}, which is "
                + "not this server's address. If that is another cluster, correct join and restart this server"
            : null;

    /// <summary>With the setting, returns the client address that a roster has for this id if the configured server is elsewhere.</summary>
    private string? FindOtherAddress(Roster roster) =>
        IsFromSetting && IsConfigured && roster.Members.FirstOrDefault(member => member.Id == Options.ServerId)?.ToEndpoint() is { } listed
        && listed.ClusterAddress != Options.Self.ClusterAddress
            ? listed.FormatAddress(listed.ClientPort)
            : null;

    private bool Lists(Roster roster) =>
        roster.Members.Any(member => member.Id == Options.ServerId && !roster.Leaving.Contains(member.Ordinal));

    private async Task<FetchedRoster> FetchAsync(DnsEndPoint server, CancellationToken cancellation)
    {
        try
        {
            return FetchedRoster.Parse(await _client.ExecuteAsync(server, ["MEMBER", "ROSTER"], cancellation).ConfigureAwait(false));
        }
        catch (KeyValueStoreException refusal)
        {
            if (IsFromSetting) throw new IOException(Problem = $"{refusal.Message}. Pass a login with --user and AKKAKV_AUTH", refusal);
            throw new ConfigurationProblemException($"Cannot join: {refusal.Message}", refusal);
        }
    }

    /// <summary>Makes one attempt. All servers may be restarting, so a member must be able to start without the others.</summary>
    private async Task RefreshAsync(ClusterId cluster, Roster? stored, CancellationToken cancellation)
    {
        foreach (var server in _join.Servers)
        {
            FetchedRoster fetched;
            try
            {
                fetched = await FetchAsync(server, cancellation).ConfigureAwait(false);
            }
            catch (Exception problem) when (problem is IOException or ConfigurationProblemException)
            {
                ReportNotRefreshed(problem);
                continue;
            }

            if (cluster != ClusterId.None && fetched.Cluster != cluster)
            {
                throw new ConfigurationProblemException(
                    $"Cannot join: the data in {Options.DataDirectory} belongs to cluster {cluster}, but {ServerClient.NameOf(server)} is "
                    + $"in cluster {fetched.Cluster}. Use an empty data directory");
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
        if (_reported.Add(line)) _join.OnProgress?.Invoke(line);
    }
}
