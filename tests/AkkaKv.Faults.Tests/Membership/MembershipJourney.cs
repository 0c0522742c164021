using AkkaKv.Core.Replication;
using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Faults.Tests.Membership;

/// <summary>
/// Takes a cluster of real servers from one voter to three, five and three with the <c>member</c> subcommands, and ends on none of the
/// first servers. Meanwhile a client counts at every server, and other clients record a history for the linearizability checker.
/// </summary>
internal sealed class MembershipJourney : IAsyncDisposable
{
    private const int JoiningServers = 5;
    private const int IncrementsPerStep = 10;

    private readonly ProcessCluster _cluster;
    private readonly bool _killsLeader;
    private readonly Pace _pace;
    private readonly Action<string> _log;
    private readonly Dictionary<int, CountingClient> _counters = [];
    private readonly Queue<ServerUnderTest> _spares;

    /// <summary>The voters, oldest first.</summary>
    private readonly List<ServerUnderTest> _voters;

    private MembershipJourney(int configured, bool killsLeader, Pace pace, Action<string> log)
    {
        _cluster = new ProcessCluster(configured + JoiningServers, options: new() { Configured = configured });
        (_killsLeader, _pace, _log) = (killsLeader, pace, log);
        (_voters, _spares) = ([.. _cluster.Servers.Take(configured)], new(_cluster.Servers.Skip(configured)));
    }

    /// <param name="killsLeader">Whether the leader is killed in each change. If not, no request at a server that stays may fail.</param>
    /// <param name="release">A release's build. If given, three of its servers are first upgraded, and then reduced to one.</param>
    /// <param name="log">Receives the progress.</param>
    public static async Task RunAsync(bool killsLeader, string? release, Pace pace, Action<string> log)
    {
        await using var journey = new MembershipJourney(release is null ? 1 : 3, killsLeader, pace, log);
        await journey.RunAsync(release);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var counter in _counters.Values)
            await counter.DisposeAsync();
        _cluster.Dispose();
    }

    private async Task RunAsync(string? release)
    {
        foreach (var server in _voters)
        {
            server.Build = ServerBuild.In(release);
            server.Start();
        }

        await WaitUntilReadyAsync();
        await using var workload = new RegisterWorkload(_cluster.Servers.Endpoints(), "journey", clients: 4, seed: 1);
        workload.ThinkTime *= _pace.PauseFactor;
        if (release is not null)
            await UpgradeAsync(workload);
        await SettleAsync();
        while (_voters.Count > 1)
            await RemoveOldestAsync();

        await AddTwoAsync();
        await AddTwoAsync();
        await RemoveOldestAsync();
        await RemoveOldestAsync();
        await ReplaceOldestAsync();

        await workload.StopAsync();
        await AuditCountersAsync();
        Assert.Empty((await HistoryCheck.CheckAsync(_voters.Endpoints(), workload)).Problems);
        _log($"{workload.Done} operations are linearizable");
    }

    private async Task UpgradeAsync(RegisterWorkload workload)
    {
        foreach (var server in _voters)
        {
            var target = workload.Done + 100;
            await Wait.UntilAsync(() => workload.Done >= target, "the workload makes progress", FaultCluster.Timeout);
            await server.StopCleanlyAsync();
            server.Build = ServerBuild.Current;
            server.Start();
            await WaitUntilReadyAsync();
            _log($"Upgraded server {server.Id}");
        }
    }

    /// <summary>Both servers are added before either runs. The second starts after the kill, so the change is incomplete.</summary>
    private async Task AddTwoAsync()
    {
        var (first, second) = (_spares.Dequeue(), _spares.Dequeue());
        await MemberAsync(["add", $"{first.Id}", .. first.AddressOptions, "--no-wait"]);
        var command = MemberAsync(["add", $"{second.Id}", .. second.AddressOptions]);
        await _cluster.WaitForAsync(listing => command.IsCompleted || listing.Find(second.Id) is not null);
        StartJoining(first);
        await KillLeaderAsync(static _ => true, leaving: null);
        StartJoining(second);
        await command;
        _voters.AddRange(first, second);
        await SettleAsync();
    }

    private Task RemoveOldestAsync() => RetireOldestAsync(["remove", $"{_voters[0].Id}"]);

    private Task ReplaceOldestAsync()
    {
        var successor = _spares.Dequeue();
        StartJoining(successor);
        _voters.Add(successor);
        return RetireOldestAsync(["replace", $"{_voters[0].Id}", $"{successor.Id}", .. successor.AddressOptions]);
    }

    /// <summary>The subcommand knows only the server that it removes. The kill follows as soon as the voters begin to change.</summary>
    private async Task RetireOldestAsync(string[] arguments)
    {
        var oldest = _voters[0];
        _counters[oldest.Id].OnServerLeaving();
        var command = MemberAsync(arguments);
        await KillLeaderAsync(listing => command.IsCompleted || listing.IsJoint || listing.Find(oldest.Id) is not { Votes: true }, oldest);
        await command;

        // A server that was killed and restarted may already know of its removal, and then refuses to start.
        if (oldest.ShouldRun)
            Assert.Contains(await oldest.WaitForExitAsync(FaultCluster.Timeout), (int[])(_killsLeader ? [0, 2] : [0]));
        _voters.Remove(oldest);
        await _counters[oldest.Id].StopAsync();
        await SettleAsync();
    }

    private async Task MemberAsync(string[] arguments)
    {
        var output = await Subcommand.RunAsync(["member", .. arguments, "--servers", _voters[0].Address]);
        _log($"> member {string.Join(' ', arguments.TakeWhile(static argument => argument[0] != '-'))}\n{output.TrimEnd()}");
    }

    private void StartJoining(ServerUnderTest server)
    {
        server.Join = ProcessCluster.AddressesOf(_voters);
        server.Start();
    }

    /// <summary>The leader is restarted at once, unless it is leaving and the other voters have a majority without it.</summary>
    private async Task KillLeaderAsync(Func<MemberListing, bool> when, ServerUnderTest? leaving)
    {
        if (!_killsLeader)
            return;
        var listing = await _cluster.WaitForAsync(listing => listing.Leader != 0 && when(listing));
        var leader = _cluster[listing.Leader];
        leader.Kill();
        _log($"Killed the leader, server {leader.Id}, at roster version {listing.Version}{(listing.IsJoint ? " (joint)" : "")}");
        if (leader != leaving || _voters.Count <= 2)
            leader.Start();
    }

    /// <summary>Checks the roster, starts counting at the new voters, and waits until every counter advances.</summary>
    private async Task SettleAsync()
    {
        await WaitUntilReadyAsync();
        var expected = _voters.Select(static voter => (voter.Id, RosterRole.Voter));
        await _cluster.WaitForAsync(listing => listing.Members.Select(static member => (member.Id, member.Role)).SequenceEqual(expected));
        foreach (var voter in _voters.Where(voter => !_counters.ContainsKey(voter.Id)))
            _counters.Add(voter.Id, new CountingClient(voter, _pace));
        var targets = _voters.Select(voter => _counters[voter.Id]).ToDictionary(c => c, static c => c.Acknowledged + IncrementsPerStep);
        await Wait.UntilAsync(() => targets.All(static pair => pair.Key.Acknowledged >= pair.Value), "all count", FaultCluster.Timeout);
    }

    private async Task AuditCountersAsync()
    {
        await Task.WhenAll(_counters.Values.Select(static counter => counter.StopAsync()));
        foreach (var server in _voters)
        {
            using var client = server.NewClient(FaultCluster.Timeout);
            foreach (var counter in _counters.Values)
            {
                var outcome = await client.ExecuteAsync("INCRBY", counter.Key, "0");
                Assert.True(outcome.IsDone, $"{counter.Key} at server {server.Id}: {outcome}");
                counter.Audit(outcome.Reply!.Integer);
            }
        }

        var failures = _counters.Values.SelectMany(static counter => counter.Failures).ToList();
        _log($"{_counters.Values.Sum(static counter => counter.Acknowledged)} increments were acknowledged and {failures.Count} failed. "
            + $"The longest pause was {_counters.Values.Max(static counter => counter.LongestPause).TotalMilliseconds:0} ms");
        Assert.True(_killsLeader || failures.Count == 0, string.Join('\n', failures.Take(20)));
    }

    private Task WaitUntilReadyAsync() => Task.WhenAll(_voters.Select(static server => server.WaitUntilReadyAsync(FaultCluster.Timeout)));
}
