using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Cli;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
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
        using var added = new StoreClient([named[0] with { Host = server.Host, Port = server.Port }]);
        if (contact.Report.State is null)
        {
            using var only = new StoreClient([contact.Server]);
            return await new ShardAdmission(only, added).RunAsync(cancellation).ConfigureAwait(false);
        }

        using var deployment = Connect(contact);
        return await new ShardAdmission(await ReachFirstAsync(deployment).ConfigureAwait(false), added).RunAsync(cancellation)
            .ConfigureAwait(false);
    }

    public Task RebalanceAsync() => ChangePlanAsync(Request<ShardRebalance>(BytesPerSecond), static _ => "The slots are balanced.");

    public Task MoveAsync(SlotSet slots, int shard) => ChangePlanAsync(
        Request<ShardMove>(slots, shard, BytesPerSecond),
        view => slots.Except(view.Directory.Slots.SlotsOf(shard)).IsEmpty
            ? $"Shard {shard} has the slots {ShardText.FormatRanges(slots)}."
            : throw new IOException($"Another command has changed the plan meanwhile, so shard {shard} does not have all the slots."));

    public Task RemoveAsync(int shard) => ChangePlanAsync(
        Request<ShardRemove>(shard, BytesPerSecond),
        view => $"Shard {shard} has been removed. Its servers can be stopped, and their data directories deleted: "
            + $"{string.Join(", ", view.Directory.Shards[shard].Servers.Select(static server => server.ClientAddress).Order())}.");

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

    private static async Task<StoreClient> ReachFirstAsync(DeploymentClient deployment) =>
        (await deployment.ReadAsync().ConfigureAwait(false)).First.Failure is { } failure
            ? throw new IOException($"Only shard 0 changes the deployment, and it is unreachable. {failure}")
            : deployment.ClientOf(0);

    private (ShardReport Report, ServerAddress Server) ReadNamed()
    {
        using var store = new StoreClient(named);
        return (store.Read(), store.Server);
    }

    private async Task ChangePlanAsync(OwnedRequest request, Func<DeploymentView, string> describeResult)
    {
        using var deployment = Connect(ReadNamed());
        var directory = (await ReachFirstAsync(deployment).ConfigureAwait(false)).Submit(request).Report.State!.Directory;
        deployment.Learn(directory);
        if (directory.Misplaced.Count is > 0 and var slots)
        {
            output.WriteLine(FormattableString.Invariant(
                $"Moving {slots:N0} slots at up to {TextTable.FormatBytes(BytesPerSecond)}/s from each shard."));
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
        for (var (reported, reportedAt) = ("", started); ; await Task.Delay(PollInterval, cancellation).ConfigureAwait(false))
        {
            var view = await deployment.ReadAsync().ConfigureAwait(false);
            if (progress.Describe(view, Stopwatch.GetElapsedTime(started)) is not { } line)
                return view;
            if (line == reported || Stopwatch.GetElapsedTime(reportedAt) < ReportInterval)
                continue;
            (reported, reportedAt) = (line, Stopwatch.GetTimestamp());
            output.WriteLine(line);
        }
    }
}
