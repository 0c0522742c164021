using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Verification;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Checks from outside whether running servers are linearizable. Clients on all servers contend for a few keys, and some sequential order
/// must then explain every reply. Servers may be killed or partitioned during the run.
/// </summary>
internal static class VerifyCommand
{
    private const int KeysPerDelete = 500;

    /// <summary>In cluster mode each hash slot needs its own DEL, so this many clients share the work.</summary>
    private const int DeletingClients = 16;

    private static readonly TimeSpan DeleteTimeout = TimeSpan.FromSeconds(20);

    /// <returns>0 if the history is linearizable, 1 if it is not or could not be checked.</returns>
    public static async Task<int> RunAsync(ImmutableArray<ServerAddress> servers, TimeSpan duration, int clients, TextWriter output)
    {
        SlotTable? slots;
        using (var connection = new FailoverConnection(servers))
        {
            // Without a login every command would be refused, and the result would read like a consistency violation.
            if (connection.Execute("PING") is var reply && reply.HasErrorPrefix("NOAUTH"))
                throw new IOException(reply.Text);
            slots = ClusterMode.ReadSlots(connection);
        }

        if (slots is null)
            servers = await FollowRosterAsync(servers).ConfigureAwait(false);
        else
            output.WriteLine($"Cluster mode: {slots.Shards.Sum(static shard => shard.Length)} servers in {slots.Shards.Count} shard(s).");
        var name = $"akkakv-verify-{Guid.NewGuid():N}";
        var connect = slots is null ? KvClient.ForEach(servers) : ClusterClient.ForEachRank(slots);
        await using var workload = new RegisterWorkload(connect, name, clients, Environment.ProcessId, searches: true);
        var started = Stopwatch.GetTimestamp();
        output.WriteLine(
            $"Running {clients} clients on a few shared keys for {duration.TotalSeconds:0} s. The keys are deleted afterwards.");
        await Task.Delay(duration).ConfigureAwait(false);
        await workload.StopAsync().ConfigureAwait(false);

        var refused = workload.Refusals.Values.Sum();
        output.WriteLine(
            $"{workload.Done} commands completed in {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s, {refused} were refused, "
            + $"and {workload.Unknown} have an unknown outcome.");
        if (workload.UncheckedTypesReason is { } reason)
            output.WriteLine($"JSON documents, filters or sketches were left out, because the store replied: {reason.Split(", with")[0]}");
        if (workload.UncheckedSearchReason is { } refusal)
            output.WriteLine($"Search was left out, because its commands failed: {refusal.Split(", with")[0]}");
        var report = slots is null
            ? await CheckStoreAsync(servers, workload).ConfigureAwait(false)
            : await CheckClusterAsync(slots, workload, name, output).ConfigureAwait(false);
        if (workload.Index is { } index)
            DropIndex(servers, index, output);
        return Conclude(report, output);
    }

    /// <summary>Prints the result, and returns the exit code.</summary>
    public static int Conclude(HistoryReport report, TextWriter output)
    {
        foreach (var problem in report.Problems)
            output.WriteLine(problem);
        output.WriteLine(report switch
        {
            { Violations.Count: > 0 } => "NOT linearizable: see above.",
            { Gaps.Count: > 0 } => "Inconclusive: no violation was found, but the check was incomplete. See above.",
            { UndecidedKeys.Count: > 0 } => "Inconclusive: no violation was found in the other keys. Run it again with fewer --clients.",
            _ => "Linearizable: for every key a sequential order explains all replies, and no acknowledged write is missing.",
        });
        return report.Problems.Count == 0 ? ExitCode.Success : ExitCode.RuntimeFailure;
    }

    private static void DropIndex(ImmutableArray<ServerAddress> servers, string index, TextWriter output)
    {
        string? error;
        try
        {
            using var connection = new FailoverConnection(servers);
            error = connection.Execute("FT.DROPINDEX", index) is { IsError: true } reply ? reply.Text : null;
        }
        catch (IOException failure)
        {
            error = failure.Message; // The verdict must be printed in any case.
        }

        if (error is not null && !SearchKeyType.IsUnknownIndex(error))
            output.WriteLine($"The index may still exist ({error}). Remove it with: FT.DROPINDEX {index}");
    }

    /// <summary>Checks the history, and deletes its keys.</summary>
    private static async Task<HistoryReport> CheckStoreAsync(ImmutableArray<ServerAddress> servers, RegisterWorkload workload)
    {
        servers = await FollowRosterAsync(servers).ConfigureAwait(false);
        var report = await HistoryCheck.CheckAsync(servers, workload, isOnlyWriter: false).ConfigureAwait(false);
        using var connection = new FailoverConnection(servers);
        foreach (var batch in workload.Keys.Chunk(KeysPerDelete))
            connection.Execute(["DEL", .. batch]);
        return report;
    }

    /// <summary>Checks the history in all shards, and deletes its keys.</summary>
    private static async Task<HistoryReport> CheckClusterAsync(
        SlotTable slots, RegisterWorkload workload, string keyPrefix, TextWriter output)
    {
        var report = await HistoryCheck.CheckAsync(slots, workload).ConfigureAwait(false);

        // After a violation the keys are evidence, and a shard that is down could not delete them anyway.
        if (report.Violations.Count + report.Gaps.Count > 0)
        {
            output.WriteLine($"The keys {keyPrefix}* were not deleted.");
            return report;
        }

        var shares = workload.Keys.GroupBy(ClusterClient.SlotOf).GroupBy(static slot => slot.Key % DeletingClients);
        await Task.WhenAll(shares.Select(async share =>
        {
            using var client = new ClusterClient(slots, share.Key, DeleteTimeout);
            foreach (var batch in share.SelectMany(static slot => slot.Chunk(KeysPerDelete)))
                await HistoryCheck.RetryAsync(client, ["DEL", .. batch]).ConfigureAwait(false);
        })).ConfigureAwait(false);
        return report;
    }

    /// <summary>Once the cluster's servers have changed, drops the former members and adds the other members that serve.</summary>
    private static async Task<ImmutableArray<ServerAddress>> FollowRosterAsync(ImmutableArray<ServerAddress> named)
    {
        var cluster = await ClusterReport.CollectAsync(named).ConfigureAwait(false);
        if (!cluster.Servers.Any(static report => report.HasRosterChanged))
            return named;
        return
        [
            .. cluster.Servers
                .Where(report => report.IsReady || (named.Contains(report.Server) && cluster.MemberOf(report)?.IsInTransition != true))
                .Select(static report => report.Server),
        ];
    }
}
