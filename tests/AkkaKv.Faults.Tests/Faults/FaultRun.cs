using System.Diagnostics;
using System.Globalization;
using System.Text;
using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Faults;

/// <summary>The measurements for one kind of fault.</summary>
internal sealed class FaultRecord
{
    public List<TimeSpan> WriteStalls { get; } = [];

    public List<TimeSpan> ReadStalls { get; } = [];

    public List<TimeSpan> Durations { get; } = [];

    /// <summary>The number of probe requests at unaffected servers that were refused or had an unknown outcome.</summary>
    public int Failures { get; set; }
}

/// <summary>
/// Runs workloads, probes and faults in rounds. After each round the cluster is healed, and the history is checked and discarded, so that a
/// run can last for days.
/// </summary>
internal sealed class FaultRun(FaultCluster cluster, ulong seed, int clients, Action<string> log)
{
    private static readonly TimeSpan RoundDuration = TimeSpan.FromMinutes(3);

    private readonly Prng _random = new(seed);
    private readonly SortedDictionary<ClusterFault, FaultRecord> _faults = [];
    private readonly SortedDictionary<string, int> _refusals = new(StringComparer.Ordinal);
    private long _done;
    private long _unknown;
    private long _holds;
    private int _rounds;

    public Pace Pace { get; init; } = Pace.Full;

    /// <summary>The violations found: lost writes, non-linearizable replies, and servers that did not recover.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>The number of times that clients acquired a lock.</summary>
    public long Holds => _holds;

    /// <summary>Runs until the duration has elapsed or a violation is found.</summary>
    /// <param name="only">The faults to inject, in rotation; null for all available faults in random order.</param>
    /// <param name="faultsMax">The maximum number of faults.</param>
    public async Task RunAsync(TimeSpan duration, IReadOnlyList<ClusterFault>? only = null, int faultsMax = int.MaxValue)
    {
        var start = Stopwatch.GetTimestamp();
        var injector = new FaultInjector(cluster, _random.Fork());
        var endpoints = cluster.Servers.Endpoints();
        var injected = 0;
        while (Violations.Count == 0 && Stopwatch.GetElapsedTime(start) < duration && injected < faultsMax)
        {
            var name = $"round{_rounds++}";
            await using var workload = new RegisterWorkload(endpoints, name, clients, _random.Next(int.MaxValue));
            workload.ThinkTime *= Pace.PauseFactor;
            await using var locks = new LockWorkload(KvClient.ForEach(endpoints), name, clients, _random.Next(int.MaxValue));
            await using var probe = new StallProbe(cluster.Servers);
            var roundStart = Stopwatch.GetTimestamp();
            try
            {
                while (Stopwatch.GetElapsedTime(roundStart) < RoundDuration && Stopwatch.GetElapsedTime(start) < duration
                    && injected < faultsMax)
                {
                    var kind = only is null ? injector.Choose() : only[injected % only.Count];
                    await InjectAsync(injector, probe, kind);
                    injected++;
                }
            }
            catch (Exception e) when (e is TimeoutException or InvalidOperationException)
            {
                Violations.Add(e.Message);
            }

            await workload.StopAsync();
            await locks.StopAsync();
            await FinishRoundAsync(workload, locks.Holds);
        }
    }

    public string Report()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{_done} operations, {_unknown} of unknown outcome, {_holds} locks held, refused:");
        foreach (var (prefix, count) in _refusals)
            text.Append(CultureInfo.InvariantCulture, $" {prefix} {count}");
        text.Append("\nfault                 times   writes stalled, median / longest   reads stalled, median / longest   ")
            .Append("failed at others\n");
        foreach (var (kind, record) in _faults)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"{kind,-21} {record.Durations.Count,5}   {FormatStalls(record.WriteStalls),32}   {FormatStalls(record.ReadStalls),31}   ");
            text.Append(CultureInfo.InvariantCulture, $"{record.Failures,16}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"{Violations.Count} violations");
        foreach (var violation in Violations)
            text.Append('\n').Append(violation);
        return text.ToString();
    }

    private async Task InjectAsync(FaultInjector injector, StallProbe probe, ClusterFault kind)
    {
        // Let traffic return to normal first, so that any stall is caused by this fault.
        await Task.Delay(TimeSpan.FromMilliseconds(700 + _random.Next(800)));
        probe.Reset();
        var start = Stopwatch.GetTimestamp();
        var unaffected = await injector.InjectAsync(kind);
        var stalls = probe.Longest(unaffected);
        if (!_faults.TryGetValue(kind, out var record))
            _faults[kind] = record = new FaultRecord();
        record.Durations.Add(Stopwatch.GetElapsedTime(start));
        record.Failures += probe.Failures(unaffected);
        if (unaffected.Count > 0)
        {
            record.WriteStalls.Add(stalls.Write);
            record.ReadStalls.Add(stalls.Read);
        }

        log(string.Create(CultureInfo.InvariantCulture,
            $"{kind,-21} {record.Durations[^1].TotalSeconds,5:0.0} s until all were ready; "
            + $"writes stalled {Ms(stalls.Write)}, reads {Ms(stalls.Read)}; {probe.Failures(unaffected)} failed"));
    }

    private async Task FinishRoundAsync(RegisterWorkload workload, IReadOnlyCollection<LockHold> holds)
    {
        _holds += holds.Count;
        Violations.AddRange(LockHold.Check(holds));
        _done += workload.Done;
        _unknown += workload.Unknown;
        foreach (var (prefix, count) in workload.Refusals)
            _refusals[prefix] = _refusals.GetValueOrDefault(prefix) + count;
        try
        {
            await cluster.HealAsync();
            await Task.Delay(LockWorkload.Lifetime); // Let unreleased locks expire before the key counts are compared.
            Violations.AddRange((await HistoryCheck.CheckAsync(cluster.Servers.Endpoints(), workload)).Problems);
        }
        catch (TimeoutException e)
        {
            Violations.Add(e.Message);
        }

        log(string.Create(CultureInfo.InvariantCulture,
            $"round {_rounds}: {workload.Done} operations on {workload.Histories.Count()} contested keys checked, "
            + $"{workload.Acknowledged.Count} acknowledged keys verified at every server, {Violations.Count} violations"));
    }

    private static string FormatStalls(List<TimeSpan> stalls) =>
        stalls.Count == 0 ? "-" : $"{Ms(stalls.Order().ElementAt(stalls.Count / 2))} / {Ms(stalls.Max())}";

    private static string Ms(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms");
}
