using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Faults.Tests.Shards;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using Xunit.Abstractions;
using static AkkaKv.Faults.Tests.Archives.LedgerClient;

namespace AkkaKv.Faults.Tests.Archives;

/// <summary>Follows the procedures of docs/disasters.md. The servers 1 to 3 are at one site, and 4 to 6 at another.</summary>
[Collection(nameof(Alone))]
public sealed class StandbyTests(ITestOutputHelper output) : IDisposable
{
    private const int Servers = 6;
    private const long LostMillisecondsMax = 1000;

    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(80);

    private TestNetwork? _network;
    private ProcessCluster _cluster = null!;

    [HeavyFact]
    public async Task Standby_delays_no_write_takes_over_from_a_lost_site_and_hands_back_without_a_loss()
    {
        await StartFirstSiteAsync();
        await AddAsync(4, via: 1, "--read-replica");
        var before = new LedgerClient(ReadSlots(1), rank: 0);
        await using (before)
        {
            AssertThatStandbyDelaysNoWrite();
            await AssertThatLagIsShownAsync();
            await WaitForProgressAsync(before);
            foreach (var id in (int[])[1, 2, 3])
                _cluster[id].Kill();
        }

        var lostAt = Stopwatch.GetTimestamp();
        await _cluster[4].StopCleanlyAsync();
        output.WriteLine(await ServerBuild.Current.RunAsync(["recover", "--data", _cluster[4].DataDirectory, "--yes"]));
        _cluster[4].Start();
        await _cluster[4].WaitUntilReadyAsync();
        output.WriteLine($"The standby serves {Stopwatch.GetElapsedTime(lostAt).TotalSeconds:0.0} s after the loss");
        var complete = before.LastAcknowledged - LostMillisecondsMax;
        ShardJourney.AssertNone(before.FindViolations(ReadAll(_cluster[4]), complete, long.MaxValue, undone: null));

        // The old site returns with its data, and serves it. Only the operator can stop that.
        foreach (var id in (int[])[1, 2, 3])
            _cluster[id].Start();
        await _cluster[1].ExpectAsync("SET site old", "+OK");
        await _cluster[4].ExpectAsync("EXISTS site", ":0");
        await Subcommand.RunAsync(["status", "--servers", ProcessCluster.AddressesOf(_cluster.Servers.Take(4))], exitCode: 1);
        foreach (var server in _cluster.Servers.Take(3))
        {
            server.Kill();
            Directory.Delete(server.DataDirectory, recursive: true);
        }

        var after = new LedgerClient(ReadSlots(4), rank: 1);
        await using (after)
        {
            await AddAsync(5, via: 4);
            await AddAsync(6, via: 4);
            await SwitchAsync(standby: 1, last: 4, (5, 2), (6, 3));
            await WaitForProgressAsync(after);
        }

        ShardJourney.AssertNone(after.FindViolations(ReadAll(_cluster[1]), long.MaxValue, long.MaxValue, undone: null));
        await _cluster.WaitForAsync(
            static listing => listing.Members.Select(static member => (member.Id, member.Votes))
                .SequenceEqual([(1, true), (2, true), (3, true), (4, false)]));
        AssertThatStandbyDelaysNoWrite();
    }

    public void Dispose()
    {
        _cluster?.Dispose();
        _network?.Dispose();
    }

    private static Task WaitForProgressAsync(LedgerClient client)
    {
        var until = Now + (2 * LostMillisecondsMax);
        return Wait.UntilAsync(() => client.LastAcknowledged > until, "the client writes");
    }

    private async Task StartFirstSiteAsync()
    {
        Prerequisite.Require(LongLink.UnavailableReason);
        _network = TestNetwork.TryCreate(Servers, out var reason);
        Prerequisite.Require(_network is null ? reason : null);
        _network!.MoveAway([4, 5, 6], RoundTrip);
        _cluster = new(Servers, "insecure-cluster = on, redis-cluster = on", new() { Configured = 3, HostOf = _network.Address });
        foreach (var server in _cluster.Servers)
        {
            server.Launcher = ["ip", "netns", "exec", _network.Namespace(server.Id)];
            if (server.Id <= 3)
                server.Start();
        }

        await Task.WhenAll(_cluster.Servers.Take(3).Select(static server => server.WaitUntilReadyAsync()));
    }

    /// <summary>The fastest of several attempts shows whether a command needs the round trip.</summary>
    private void AssertThatStandbyDelaysNoWrite()
    {
        using RawClient near = _cluster[1].Connect(), far = _cluster[4].Connect();
        Assert.True(Fastest(far, ["PING"]) >= RoundTrip);
        Assert.True(Fastest(near, ["SET", "probe", "1"]) < RoundTrip);
        Assert.True(Fastest(near, ["PUBLISH", "channel", "1"], ["EVAL", "return redis.call('incr', KEYS[1])", "1", "probe"]) < RoundTrip);

        static TimeSpan Fastest(RawClient client, params string[][] commands) => Enumerable.Range(0, 20).Min(_ =>
        {
            var started = Stopwatch.GetTimestamp();
            client.RequireAll(commands);
            return Stopwatch.GetElapsedTime(started);
        });
    }

    private async Task AssertThatLagIsShownAsync()
    {
        _cluster[4].Freeze();
        await _cluster.WaitForAsync(static listing => listing.Find(4)!.LagTime?.TotalSeconds > 2);
        await MemberAsync(via: 1, "list");
        _cluster[4].Thaw();
        await _cluster.WaitForAsync(static listing => listing.Find(4)!.LagTime?.TotalSeconds < 0.5);
    }

    /// <summary>Moves the votes to the other site. One server of this site stays, as the new standby.</summary>
    private async Task SwitchAsync(int standby, int last, params (int Old, int New)[] replacements)
    {
        await AddAsync(standby, via: last, "--read-replica");
        foreach (var (old, successor) in replacements)
        {
            StartJoining(successor, via: last);
            await MemberAsync(last, ["replace", $"{old}", $"{successor}", .. _cluster[successor].AddressOptions]);
        }

        await MemberAsync(last, "add", $"{standby}");
        await MemberAsync(standby, "add", $"{last}", "--read-replica");
    }

    private async Task AddAsync(int id, int via, params string[] options)
    {
        StartJoining(id, via);
        await MemberAsync(via, ["add", $"{id}", .. _cluster[id].AddressOptions, .. options]);
        await _cluster[id].WaitUntilReadyAsync();
    }

    private void StartJoining(int id, int via)
    {
        _cluster[id].Join = _cluster[via].Address;
        _cluster[id].Start();
    }

    private async Task MemberAsync(int via, params string[] arguments)
    {
        var text = await Subcommand.RunAsync(["member", .. arguments, "--servers", _cluster[via].Address]);
        output.WriteLine($"> member {string.Join(' ', arguments)}\n{text}");
    }

    private SlotTable ReadSlots(int id)
    {
        using var connection = new FailoverConnection([new ServerAddress(_cluster[id].Host, _cluster[id].ClientPort)]);
        return ClusterMode.ReadSlots(connection)!;
    }
}
