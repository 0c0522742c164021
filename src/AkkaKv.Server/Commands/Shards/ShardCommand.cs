using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Runs the <c>shard</c> subcommands, and prints their progress. A failure is an <see cref="IOException"/>.</summary>
/// <param name="named">Servers of any shards.</param>
/// <param name="output">Receives the progress.</param>
/// <param name="cancellation">Ends a wait. The moves continue.</param>
internal sealed class ShardCommand(ImmutableArray<ServerAddress> named, TextWriter output, CancellationToken cancellation)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The shortest time between two lines of progress.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    /// <summary>The rate at which each shard copies data.</summary>
    public long BytesPerSecond { get; init; } = MovePlan.DefaultBytesPerSecond;

    /// <summary>False to return once shard 0 has accepted a plan.</summary>
    public bool Waits { get; init; } = true;

    public async Task ListAsync()
    {
        var contact = ReadNamed();
        if (contact.Report is { State: null, IsReady: true })
        {
            output.WriteLine(DescribeSingleStore(contact.Server));
            return;
        }

        using var deployment = Connect(contact);
        output.Write(ShardText.Format(await deployment.ReadAsync().ConfigureAwait(false)));
    }

    /// <summary>Adds the store of a server, and returns its shard's id.</summary>
    public async Task<int> AddAsync(ServerAddress server)
    {
        var contact = ReadNamed();
        using var added = new ShardClient([named[0] with { Host = server.Host, Port = server.Port }]);
        if (contact.Report.State is null)
        {
            using var only = new ShardClient([contact.Server]);
            return await new ShardAdmission(only, added).RunAsync(cancellation).ConfigureAwait(false);
        }

        using var deployment = Connect(contact);
        await ReadForChangeAsync(deployment).ConfigureAwait(false);
        return await new ShardAdmission(deployment.ClientOf(0), added).RunAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Puts the store of a server in the place of a shard.</summary>
    /// <param name="backup">See <see cref="ShardReplacement"/>, also for the later parameters.</param>
    public async Task ReplaceAsync(int shard, ServerAddress server, string? backup, bool acceptsLoss, int[] alsoLost, bool ignoresClock)
    {
        using var store = new ShardClient([named[0] with { Host = server.Host, Port = server.Port }]);
        using var deployment = Connect(ReadNamed());
        var replacement = new ShardReplacement(deployment, shard, store, output)
        {
            Backup = backup,
            AcceptsLoss = acceptsLoss,
            AlsoLost = alsoLost,
            IgnoresClock = ignoresClock,
        };
        await replacement.RunAsync(cancellation).ConfigureAwait(false);
    }

    public Task RebalanceAsync() => ChangePlanAsync(Request<ShardRebalance>(BytesPerSecond), static _ => "The slots are balanced.");

    public Task MoveAsync(SlotSet slots, int shard) => ChangePlanAsync(
        Request<ShardMove>(slots, shard, BytesPerSecond),
        view => slots.Except(view.Directory.Slots.SlotsOf(shard)).IsEmpty
            ? $"Shard {shard} has the slots {TextFormat.Ranges(slots)}."
            : throw new IOException($"Another command has changed the plan meanwhile, so shard {shard} does not have all the slots."));

    public Task RemoveAsync(int shard) => ChangePlanAsync(
        Request<ShardRemove>(shard, BytesPerSecond),
        view => DescribeRemoval(view, shard),
        (deployment, view) => RemovalSpace.FindProblem(view, shard, target => deployment.ClientOf(target).ReadMemory()));

    public Task CancelAsync() => ChangePlanAsync(
        Request<ShardStop>(BytesPerSecond),
        static _ => "No slot is moving.",
        static (_, view) => view.First.Report is { IsReady: true, Features.HasShardRepair: false }
            ? "All servers of shard 0 must run release 0.3.0 or later. Until then, `shard move` the slots back."
            : null);

    /// <summary>Waits until the current plan is complete.</summary>
    public async Task<DeploymentView> WaitAsync()
    {
        using var deployment = Connect(ReadNamed());
        return await WaitAsync(deployment, (await deployment.ReadAsync().ConfigureAwait(false)).Directory).ConfigureAwait(false);
    }

    private static DeploymentClient Connect((ShardReport Report, ServerAddress Server) contact) => contact.Report switch
    {
        { State: { } state } => new DeploymentClient(DeploymentMap.Of(state, contact.Server, contact.Report.ServerId)),
        { IsReady: false } => throw new IOException($"{contact.Server} is not ready; see `akkakv status`."),
        _ => throw new IOException(DescribeSingleStore(contact.Server)),
    };

    private static string DescribeSingleStore(ServerAddress server) =>
        $"The store at {server} is not part of a deployment, and has all slots. `akkakv shard add` makes it shard 0.";

    private static string DescribeRemoval(DeploymentView view, int shard)
    {
        // Once the last other shard has left, shard 0 may have become a plain store, which has no directory.
        var (listing, isPlainStore) = (view.Directory.Shards[shard], view.First.Report is { IsReady: true, State: null });
        if (!listing.IsRemoved && !isPlainStore)
            throw new IOException($"Another command has cancelled the removal of shard {shard}. Keep its servers running.");
        return $"Shard {shard} has been removed. Its servers can be stopped, and their data directories deleted: "
            + $"{string.Join(", ", listing.Servers.Select(static server => server.ClientAddress).Order())}.";
    }

    /// <summary>Queries all shards. Fails unless shard 0 answers.</summary>
    private static async Task<DeploymentView> ReadForChangeAsync(DeploymentClient deployment)
    {
        var view = await deployment.ReadAsync().ConfigureAwait(false);
        return view.First.Failure is { } failure
            ? throw new IOException($"Only shard 0 changes the deployment, and it is unreachable. {failure}")
            : view;
    }

    private (ShardReport Report, ServerAddress Server) ReadNamed()
    {
        using var store = new ShardClient(named);
        return (store.Read(), store.Server);
    }

    /// <param name="findProblem">Returns why the request must not be sent; null if it may.</param>
    private async Task ChangePlanAsync(
        OwnedRequest request, Func<DeploymentView, string> describeResult,
        Func<DeploymentClient, DeploymentView, string?>? findProblem = null)
    {
        using var deployment = Connect(ReadNamed());
        var before = await ReadForChangeAsync(deployment).ConfigureAwait(false);
        if (findProblem?.Invoke(deployment, before) is { } problem)
            throw new IOException($"{problem} Nothing was changed.");
        var directory = deployment.ClientOf(0).Submit(request).Report.State!.Directory;
        deployment.Learn(directory);
        if (directory.Misplaced.Count is > 0 and var slots)
        {
            output.WriteLine(FormattableString.Invariant(
                $"Moving {slots:N0} slots at up to {TextFormat.Bytes(BytesPerSecond)}/s from each shard."));
        }

        if (!Waits)
        {
            output.WriteLine("The change continues by itself; `akkakv shard list` shows its progress.");
            return;
        }

        var view = await WaitAsync(deployment, directory).ConfigureAwait(false);
        output.WriteLine($"{ShardText.Format(view)}\n{describeResult(view)}");
    }

    private async Task<DeploymentView> WaitAsync(DeploymentClient deployment, ShardDirectory start)
    {
        var (progress, started) = (new PlanProgress(start), Stopwatch.GetTimestamp());
        var (reported, reportedAt) = ("", started);
        while (true)
        {
            var view = await deployment.ReadAsync().ConfigureAwait(false);
            if (progress.Describe(view, Stopwatch.GetElapsedTime(started)) is not { } line)
                return view;
            if (line != reported && Stopwatch.GetElapsedTime(reportedAt) >= ReportInterval)
            {
                (reported, reportedAt) = (line, Stopwatch.GetTimestamp());
                output.WriteLine(line);
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }
}
