using System.Diagnostics;
using AkkaKv.RespClient;

namespace AkkaKv.Verification;

/// <summary>
/// The final check of a workload on a healthy cluster. Each key's history, including a final read at every server, must be linearizable,
/// and every acknowledged write to a write-once key must be present at every server.
/// </summary>
internal static class HistoryCheck
{
    private const int FinalReaderIdBase = 1_000;
    private const int KeysPerBatch = 100;

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Runs the check. "Server 2" in a violation is the second one in the list.</summary>
    /// <param name="servers">All servers, which must be healthy.</param>
    /// <param name="workload">The workload, which must have stopped.</param>
    /// <param name="isOnlyWriter">
    /// Whether the workload was the only writer, in which case the servers must agree on the number of keys.
    /// </param>
    public static async Task<HistoryReport> CheckAsync(
        IReadOnlyList<ServerAddress> servers, RegisterWorkload workload, bool isOnlyWriter = true)
    {
        var report = new HistoryReport();
        var sizes = new List<string>();
        foreach (var (index, server) in servers.Index())
        {
            using var client = new KvClient(server, CommandTimeout);
            await AddFinalReadsAsync(client, index + 1, workload, report);
            await FindLostWritesAsync(client, index + 1, workload.Acknowledged.Chunk(KeysPerBatch), report);
            sizes.Add((await RetryAsync(client, "DBSIZE")).Outcome.ToString());
        }

        if (isOnlyWriter && sizes.Distinct().Count() > 1)
            report.Violations.Add($"The servers report different key counts: {string.Join(", ", sizes)}.");
        report.Check([.. workload.Histories.SelectMany(static history => history.Operations)]);
        return report;
    }

    /// <summary>Runs the check on a store in cluster mode. "Server 2" in a violation is the second server of the key's shard.</summary>
    /// <param name="slots">The slots, which may be outdated.</param>
    /// <param name="workload">The workload, which must have stopped.</param>
    public static async Task<HistoryReport> CheckAsync(SlotTable slots, RegisterWorkload workload)
    {
        var report = new HistoryReport();
        var batches = workload.Acknowledged.GroupBy(static pair => ClusterClient.SlotOf(pair.Key))
            .SelectMany(slot => slot.Chunk(KeysPerBatch));
        for (var rank = 0; rank < slots.Width; rank++)
        {
            using var client = new ClusterClient(slots, rank, CommandTimeout);
            await AddFinalReadsAsync(client, rank + 1, workload, report);
            await FindLostWritesAsync(client, rank + 1, batches, report);
        }

        report.Check([.. workload.Histories.SelectMany(static history => history.Operations)]);
        return report;
    }

    private static bool IsAnswer(Outcome outcome) => outcome.IsDone || ModuleKeyType.ShowsAbsence(outcome);

    private static async Task AddFinalReadsAsync(ICommandClient client, int server, RegisterWorkload workload, HistoryReport report)
    {
        foreach (var key in workload.Histories)
        {
            var read = new RecordedOperation(FinalReaderIdBase + server, OperationKind.Get, key.Name, null, null, null, 0, 0);
            var (outcome, invoked) = await RetryAsync(client, key.Type.Command(read));
            if (!IsAnswer(outcome))
            {
                report.Gaps.Add($"The final read of {key.Name} failed at server {server}: {outcome}");
                continue;
            }

            var value = outcome.IsDone ? key.Type.Output(OperationKind.Get, outcome.Reply!) : ModuleKeyType.NoKey;
            key.Add(read with { Output = value, Invoked = invoked, Returned = Stopwatch.GetTimestamp() });
        }
    }

    private static async Task FindLostWritesAsync(
        ICommandClient client, int server, IEnumerable<KeyValuePair<string, string>[]> batches, HistoryReport report)
    {
        foreach (var chunk in batches)
        {
            var (outcome, _) = await RetryAsync(client, ["MGET", .. chunk.Select(pair => pair.Key)]);
            if (!outcome.IsDone)
            {
                // Each of the remaining batches, of which there may be thousands, could take as long to fail.
                report.Gaps.Add($"The final MGET failed at server {server}: {outcome}");
                return;
            }

            foreach (var ((key, value), found) in chunk.Zip(outcome.Reply!.Items))
            {
                if (found.IsNull || found.Text != value)
                    report.Violations.Add($"Lost write: {key} = {value} was acknowledged; server {server} has {found}.");
            }
        }
    }

    /// <summary>
    /// Retries an idempotent command until it succeeds or times out. A server that was unreachable may have been removed by the others. It
    /// reports ready until it learns that, and then rejoins.
    /// </summary>
    public static async Task<(Outcome Outcome, long Invoked)> RetryAsync(ICommandClient client, params string[] command)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var invoked = Stopwatch.GetTimestamp();
            var outcome = await client.ExecuteAsync(command);
            if (IsAnswer(outcome) || Stopwatch.GetElapsedTime(start) > RetryTimeout) return (outcome, invoked);
            await Task.Delay(50);
        }
    }
}
