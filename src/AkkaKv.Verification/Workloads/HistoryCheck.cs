using System.Diagnostics;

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

    /// <summary>Runs the check.</summary>
    /// <param name="servers">All servers, which must be healthy.</param>
    /// <param name="workload">The workload, which must have stopped.</param>
    /// <param name="isOnlyWriter">
    /// Whether the workload was the only writer, in which case the servers must agree on the number of keys.
    /// </param>
    /// <returns>A description of each violation; empty if there is none.</returns>
    public static async Task<IReadOnlyList<string>> CheckAsync(
        IReadOnlyList<ClientEndpoint> servers, RegisterWorkload workload, bool isOnlyWriter = true)
    {
        var violations = new List<string>();
        var sizes = new List<string>();
        foreach (var server in servers)
        {
            using var client = new KvClient(server, CommandTimeout);
            await AddFinalReadsAsync(client, server, workload, violations);
            await FindLostWritesAsync(client, server, workload, violations);
            sizes.Add((await ReadAsync(client, "DBSIZE")).Outcome.ToString());
        }

        if (isOnlyWriter && sizes.Distinct().Count() > 1)
            violations.Add($"The servers report different key counts: {string.Join(", ", sizes)}.");
        foreach (var (key, verdict, operations) in Checker.CheckKeys(workload.Histories.SelectMany(history => history.Operations)))
        {
            if (verdict == Verdict.Illegal)
                violations.Add($"{key}: {Counterexample.Describe(operations)}");
        }

        return violations;
    }

    private static async Task AddFinalReadsAsync(
        KvClient client, ClientEndpoint server, RegisterWorkload workload, List<string> violations)
    {
        foreach (var key in workload.Histories)
        {
            var read = new RecordedOperation(FinalReaderIdBase + server.Id, OperationKind.Get, key.Name, null, null, null, 0, 0);
            var (outcome, invoked) = await ReadAsync(client, key.Type.Command(read));
            if (!outcome.IsDone)
            {
                violations.Add($"The final read of {key.Name} failed at server {server.Id}: {outcome}");
                continue;
            }

            var value = key.Type.Output(OperationKind.Get, outcome.Reply!);
            key.Add(read with { Output = value, Invoked = invoked, Returned = Stopwatch.GetTimestamp() });
        }
    }

    private static async Task FindLostWritesAsync(
        KvClient client, ClientEndpoint server, RegisterWorkload workload, List<string> violations)
    {
        foreach (var chunk in workload.Acknowledged.Chunk(KeysPerBatch))
        {
            var (outcome, _) = await ReadAsync(client, ["MGET", .. chunk.Select(pair => pair.Key)]);
            if (!outcome.IsDone)
            {
                violations.Add($"The final MGET failed at server {server.Id}: {outcome}");
                continue;
            }

            foreach (var ((key, value), found) in chunk.Zip(outcome.Reply!.Items))
            {
                if (found.IsNull || found.Text != value)
                    violations.Add($"Lost write: {key} = {value} was acknowledged; server {server.Id} has {found}.");
            }
        }
    }

    /// <summary>
    /// Retries a read until it succeeds or times out. A server that was unreachable may have been removed by the others. It reports ready
    /// until it learns that, and then rejoins.
    /// </summary>
    private static async Task<(Outcome Outcome, long Invoked)> ReadAsync(KvClient client, params string[] command)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var invoked = Stopwatch.GetTimestamp();
            var outcome = await client.ExecuteAsync(command);
            if (outcome.IsDone || Stopwatch.GetElapsedTime(start) > RetryTimeout) return (outcome, invoked);
            await Task.Delay(50);
        }
    }
}
