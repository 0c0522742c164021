using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Keeps the definitions of all shards equal (rule S6). Shard 0 sends each other shard the difference between the version which that holds
/// and the current one, or everything if it no longer knows the former. The other shards send shard 0 the scripts that only they have,
/// and send everything to a store that replaces it.
/// </summary>
internal sealed class DefinitionSender(AgentContext context, MoveLimits limits, LevelRecorder levels)
{
    private const long Unknown = -1;

    /// <summary>The version to send. At shard 0 it is null until the log has the configured users, which no shard may miss.</summary>
    private DefinitionSet? _current;

    /// <summary>Reads the definitions after each change, and sends shard 0 what it lacks.</summary>
    public IEnumerable<Suspension> Observe()
    {
        DefinitionState? seen = null;
        var failures = 0;
        while (true)
        {
            while (context.Shard.Definitions == seen) yield return Suspension.Idle;
            failures++;
            DefinitionSet? set = null;
            var read = new StateRead(state => set = state.Shard is null ? null : new DefinitionSet(state));
            yield return context.Await(read);
            if (read.HasSucceeded && set is not null)
            {
                var requests = RequestsForShardZero(set).ToList();
                if (set.Version > 0 && (context.Shard.Id != 0 || requests.Count == 0)) _current = set;
                foreach (var wait in Send(0, requests, () => (seen, failures) = (set.State, 0))) yield return wait;
            }

            if (failures > 0) yield return context.BackOff(failures);
        }
    }

    /// <summary>
    /// At shard 0, sends each version to another shard, and skips those that are superseded meanwhile. Elsewhere, sends shard 0 the current
    /// version if it has none.
    /// </summary>
    public IEnumerable<Suspension> SendTo(int other)
    {
        // A change that precedes the shard's listing was acknowledged without it, so its first version must include that change.
        var first = context.Shard.Definitions.Version;
        var logged = Unknown;
        var cluster = default(ClusterId);
        var failures = 0;
        var features = Features.Current;
        DefinitionSet? basis = null, sent = null;
        while (true)
        {
            // A shard that was recovered as a new cluster may have lost entries.
            var listing = context.Shard.Directory.Shards[other];
            if (listing.Cluster != cluster) (logged, cluster) = (Unknown, listing.Cluster);
            if (logged == _current?.Version) (basis, sent) = (null, _current);

            // Shard 0 is the source of the definitions, and lacks them only if an empty store has replaced it.
            var isUpToDate = other == 0 ? logged > 0 || !listing.MayBeReplacement : logged >= _current?.Version;
            if (_current is null || _current.Version < first || isUpToDate || listing.IsRemoved)
            {
                yield return Suspension.Idle;
                continue;
            }

            if (logged == Unknown)
            {
                yield return context.Call(other, Request<ShardVersion>(), out var call);
                logged = call.HasSucceeded ? call.Reply!.Integer : Unknown;

                // A new shard joins when it has a version. What is defined from then on should not have to assume a low level.
                foreach (var wait in logged == 0 ? levels.Record(other) : []) yield return wait;
            }
            else
            {
                (basis, sent) = (logged == sent?.Version ? sent : logged == basis?.Version ? basis : null, _current);
                logged = Unknown;

                // Only a refusal shows that the shard has yet to be upgraded.
                var sending = Send(
                    other, RequestsFor(basis, sent, features), () => (logged, failures, features) = (sent.Version, 0, Features.Current),
                    onInvalid: () => features = Features.V5);
                foreach (var wait in sending) yield return wait;
            }

            if (logged == Unknown) yield return context.BackOff(failures++);
        }
    }

    private IEnumerable<OwnedRequest> RequestsForShardZero(DefinitionSet set)
    {
        if (context.Shard.Id != 0)
        {
            return DefinitionPart.Encode(set.UnsharedScripts, limits.ChunkBytes)
                .Select(chunk => Request<ShardShare>(set.State.FlushedAt, chunk));
        }

        if (set.HasUsers || set.Version == 0) return [];

        // The stored form is passed on to shards of any level.
        var configured = context.Inputs.ConfiguredUsers is { } users && !users.IsSameAs(UserList.Open)
            ? UserArgument.EncodeUntrimmed(users, Features.V5)
            : [];
        return set.ConfiguredUsers.Span.SequenceEqual(configured) ? [] : [Request<ShardConfigure>(configured)];
    }

    private IEnumerable<OwnedRequest> RequestsFor(DefinitionSet? basis, DefinitionSet set, Features features) =>
        DefinitionPart.Encode(set.ChangesSince(basis, features), limits.ChunkBytes).Select(chunk => Request<ShardOffer>(set.Version, chunk))
            .Append(Request<ShardDefine>(set.Version, basis?.Version ?? 0, set.State.FlushedAt));

    /// <summary>Makes the calls one at a time, until one of them fails.</summary>
    private IEnumerable<Suspension> Send(int shard, IEnumerable<OwnedRequest> requests, Action onSuccess, Action? onInvalid = null)
    {
        foreach (var request in requests)
        {
            yield return context.Call(shard, request, out var call);
            if (call.Reply is { IsError: true, Text: ShardOffer.Invalid }) onInvalid?.Invoke();
            if (!call.HasSucceeded) yield break;
        }

        onSuccess();
    }
}
