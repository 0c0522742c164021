using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Puts a store in the place of a shard (rule S7). Another run continues an interrupted one.</summary>
/// <param name="store">The store, which is empty or has the shard's data.</param>
internal sealed class ShardReplacement(DeploymentClient deployment, int id, ShardClient store, TextWriter output)
{
    /// <summary>A working link delivers the users and functions within seconds, or after a failover.</summary>
    private static readonly TimeSpan DefinitionsTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The <see cref="BackupArgument"/> that fills an empty store; null for none.</summary>
    public string? Backup { get; init; }

    /// <summary>True if the operator accepts that slots which no backup fills stay empty.</summary>
    public bool AcceptsLoss { get; init; }

    /// <inheritdoc cref="Restorer.IgnoresClock"/>
    public bool IgnoresClock { get; init; }

    /// <summary>The other shards whose data is lost too.</summary>
    public IReadOnlyCollection<int> AlsoLost { get; init; } = [];

    /// <exception cref="IOException">The store cannot take the shard's place, or a step has failed.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var facts = ReadStore();
        var view = await deployment.ReadAsync().ConfigureAwait(false);
        if ((ReplacementRules.FindProblem(view, id, facts, AlsoLost) ?? FindUnwanted(view, facts)) is { } problem)
            throw new IOException($"{problem} Nothing was changed.");
        var others = view.Shards.Where(shard => shard.Id != id).Select(static shard => shard.Current).OfType<ShardState>().ToList();
        var reference = ClusterFacts.Read(deployment.ClientOf(others[0].Id));
        if (AdmissionRules.FindIncompatible(reference, facts) is { } mismatch)
            throw new IOException($"{mismatch} Nothing was changed.");
        using var filling = Backup is null || !IsBlank(facts.Report)
            ? null
            : new ShardFilling(
                new LostShardRecovery(view.Directory, id, facts.Report.Listing!.Cluster, output).Resolve(BackupArgument.Parse(Backup)),
                store, output);
        filling?.Verify(view.Directory.Slots.SlotsOf(id), AcceptsLoss, IgnoresClock);

        var known = facts.Report.State is { } state ? view.Directory.Merge(state.Directory) : view.Directory;
        var replacement = new Replacement(known, id, facts.Report.Listing!);
        try
        {
            if (facts.Report.State is null)
            {
                ShardAdmission.CopySettings(deployment.ClientOf(others[0].Id), store);
                var settled = others.ConvertAll(other => SubmitTo(other.Id, replacement.Abandon(other, others)));
                store.Submit(replacement.TakeOver(settled));
            }
            else
            {
                others.ForEach(other => SubmitTo(other.Id, replacement.Replace));
            }

            var owned = (await AwaitDefinitionsAsync(cancellation).ConfigureAwait(false)).Owned;
            filling?.Fill(id, owned);
            store.Submit(replacement.Replace);
            output.WriteLine(FormattableString.Invariant($"The store at {store.Server} is now shard {id}, with {owned.Count:N0} slots."));
        }
        catch (IOException failure)
        {
            throw new IOException($"{failure.Message}\nThe replacement of shard {id} is incomplete. Run the command again.", failure);
        }

        foreach (var missed in view.Shards.Where(shard => shard.Id != id && shard.Current is null))
            output.WriteLine($"Shard {missed.Id} was not reachable. It learns of the change from the other shards when they reach it.");
    }

    private static bool IsBlank(ShardReport report) => report is { State: null } or { State.IsSuspended: true, Keys: 0 };

    private ClusterFacts ReadStore()
    {
        try
        {
            return ClusterFacts.Read(store);
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"{failure.Message} The store must run, and accept the same login as the deployment. Nothing was changed.", failure);
        }
    }

    private string? FindUnwanted(DeploymentView view, ClusterFacts facts)
    {
        // An earlier run may have filled the store.
        if (!IsBlank(facts.Report))
        {
            var isListed = view.Directory.Shards[id].Cluster == facts.Report.Listing!.Cluster && facts.Report.State!.IsSuspended;
            return Backup is null || isListed ? null : $"The store at {facts.Server} has data of shard {id} already, so leave out --from.";
        }

        var slots = view.Directory.Slots.SlotsOf(id);
        return Backup is not null || AcceptsLoss || slots.IsEmpty
            ? null
            : $"The store at {facts.Server} is empty, so the keys of the slots {TextFormat.Ranges(slots)} would be given up. Pass "
                + "--from with a backup, or --empty. If any server's data directory has survived, use `akkakv recover` instead.";
    }

    /// <summary>Returns the state that results.</summary>
    private ShardState SubmitTo(int shard, OwnedRequest request) => deployment.ClientOf(shard).Submit(request).Report.State!;

    private async Task<ShardState> AwaitDefinitionsAsync(CancellationToken cancellation)
    {
        var received = await Poll.UntilAsync(
            () => store.Read() is { IsReady: true, State: { HasDefinitions: true } state } ? state : null,
            static state => state is not null, DefinitionsTimeout, cancellation).ConfigureAwait(false);
        return received ?? throw new IOException(
            $"The store has not received the users and functions from {(id == 0 ? "another shard" : "shard 0")}. That must be up, and able "
            + "to connect to the store's stream ports; see its log.");
    }
}
