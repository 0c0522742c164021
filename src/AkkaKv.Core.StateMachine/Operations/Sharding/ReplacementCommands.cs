using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Operations.Sharding;

/// <summary>
/// Lists another store for a shard (rule S7). It is sent to every shard, last of all to that store, which then serves its slots. Marks all
/// keys, because that ends a suspension.
/// </summary>
internal sealed class ShardReplace() : ReplaceOperation(
    500, "REPLACE shard listing listing-version", "Lists another store, or other addresses, for a shard.")
{
    private protected override string? Run(ref Execution x, ShardState shard, int id, ShardListing listing)
    {
        if (id == shard.Id)
        {
            if (!shard.HasDefinitions) return "TRYAGAIN the store has not received the users and functions yet";
            if (listing.Version < shard.IndexOffset) return null;
            shard = shard with { IndexOffset = listing.Version, IsSuspended = false, Outgoing = Aborted(shard.Outgoing) };
            x.Log.Databases.NotifyAll();
        }

        x.Log.Shard = WithListing(shard, id, listing);
        return null;
    }
}

/// <summary>
/// Lists an empty store for a shard whose data is lost, and ends the moves from and to the lost one (rule S7). It is sent to every other
/// shard before the store takes over. The generation is higher than that of any slot. The move is one that the lost shard
/// has aborted without telling this one, or 0.
/// </summary>
internal sealed class ShardAbandon() : ReplaceOperation(
    501, "ABANDON shard listing listing-version generation move", "Gives up the data of a lost shard, and lists its successor.")
{
    private protected override string? Run(ref Execution x, ShardState shard, int id, ShardListing listing)
    {
        if (id == shard.Id) return $"ERR this store is shard {id}";

        // The successor's moves have higher numbers, and a repetition of this command must not end them.
        if (shard.LastImports.GetValueOrDefault(id) >= listing.Version) return null;
        shard = WithListing(shard, id, listing) with
        {
            LastImports = shard.LastImports.SetItem(id, listing.Version),
            Outgoing = shard.Outgoing?.Target != id ? shard.Outgoing : shard.Outgoing.IsDecided ? null : Aborted(shard.Outgoing),
            Deferred = shard.Deferred.Remove(id),
        };

        // A sealed copy is complete, and is all that remains of its slots, unless they went to another shard.
        if (shard.Incoming?.Source != id) x.Log.Shard = shard;
        else if (shard.Incoming.IsSealed && shard.Incoming.Number != x.Integer(6)) ShardOwn.TakeSlots(ref x, shard, x.Integer(5));
        else ImportOperation.Drop(ref x, shard);
        return null;
    }
}

/// <summary>
/// The directory lists this store for the shard. The store is suspended until <see cref="ShardReplace"/>, and refuses definitions that are
/// older than the version.
/// </summary>
internal sealed class ShardTakeOver() : JoinOperation(
    502, "TAKEOVER shard directory version", "Makes this empty store the successor of a lost shard.")
{
    public override int Level => FeatureLevel.V6;

    private protected override string? FindProblem(int id, ShardDirectory directory) =>
        directory.Shards.ElementAtOrDefault(id) is { Version: > 0 and <= Replacement.VersionMax, IsRemoved: false }
            ? null
            : $"ERR the directory has no shard {id}";

    private protected override ShardState CreateState(in Execution x, int id, ShardDirectory directory) => new(id, directory)
    {
        IndexOffset = directory.Shards[id].Version,
        IsSuspended = true,
        Definitions = new DefinitionState { Offered = x.Integer(4) },
    };
}

/// <summary>The first three arguments are a shard, its new listing, and the version of that.</summary>
internal abstract class ReplaceOperation(int code, string line, string summary) : ShardOperation(
    code, line, summary, CommandFlags.ChangesUsers, KeySpec.WholeStore)
{
    public sealed override int Level => FeatureLevel.V6;

    private protected sealed override string? Run(ref Execution x, ShardState shard)
    {
        var id = (int)x.Integer(2);
        if (shard.Directory.Shards.ElementAtOrDefault(id) is not { IsRemoved: false }) return $"ERR there is no shard {id}";
        return Run(ref x, shard, id, ShardDecoder.DecodeListing(x[3])! with { Version = x.Integer(4), IsRemoved = false });
    }

    private protected abstract string? Run(ref Execution x, ShardState shard, int id, ShardListing listing);

    private protected static OutgoingMove? Aborted(OutgoingMove? move) =>
        move is { IsDecided: false } ? move with { Phase = MovePhase.Aborted } : move;

    /// <summary>Stores a listing unless a newer one is known, and announces it to the shards that the operator has not reached.</summary>
    private protected static ShardState WithListing(ShardState shard, int id, ShardListing listing) => shard with
    {
        Directory = listing.IsNewerThan(shard.Directory.Shards[id]) ? shard.Directory.With(id, listing) : shard.Directory,
        Revision = shard.Revision + 1,
    };
}
