using AkkaKv.Core.Operations.Sharding;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Does a shard's part in its deployment: announces its servers and slots, and sends away the slots that the plan assigns to others. The
/// leader's server runs one agent, on any single thread. The agent stores nothing: it acts on the replicated state, so its successor
/// continues after a crash, and two agents at once only delay each other. An idle agent sends no messages.
/// </summary>
internal sealed class ShardAgent : IDisposable
{
    /// <summary>Released keys are deleted at the latest when they amount to all keys divided by this number.</summary>
    private const int PurgeDivisor = 4;

    private readonly AgentContext _context = new();
    private readonly List<Routine> _routines;
    private readonly DefinitionSender _definitions;
    private readonly LevelRecorder _levels;
    private readonly SlotSender _sender;

    /// <summary>The number of shards for which routines have been started.</summary>
    private int _shards;

    public ShardAgent(MoveLimits limits, HeapTable heap)
    {
        _levels = new LevelRecorder(_context);
        _definitions = new DefinitionSender(_context, limits, _levels);
        _sender = new SlotSender(_context, limits, heap);
        _routines =
        [
            new(_context.Repeat(_ => UpdateListing())),
            new(_sender.Run()),
            new(Purge(limits)),
            new(new StalledCopyCleaner(_context).Run()),
            new(_definitions.Observe()),
        ];
    }

    /// <summary>
    /// Appends the work that is due to a list. The host calls this after it has completed an effect, at the returned time, and soon after
    /// any input has changed.
    /// </summary>
    public Instant Step(in AgentInputs inputs, List<ShardEffect> effects)
    {
        if (inputs.State.Shard is not { } shard) return Instant.Never;
        _context.Begin(inputs, shard);
        for (; _shards < _context.Shard.Directory.Shards.Length; _shards++)
        {
            if (_shards == _context.Shard.Id) continue;
            _routines.Add(new Routine(AnnounceTo(_shards)));
            _routines.Add(new Routine(new MoveOutcomes(_context).DeliverTo(_shards)));
            if (_context.Shard.Id == 0 || _shards == 0) _routines.Add(new Routine(_definitions.SendTo(_shards)));
            if (_context.Shard.Id == 0) _routines.Add(new Routine(_levels.Follow(_shards)));
        }

        var wake = Instant.Never;
        foreach (var routine in _routines) wake = Instant.Min(wake, routine.Step(inputs.Now, effects));
        Invariant.Holds(!_routines.Exists(static routine => routine.HasEnded));
        return wake;
    }

    public void Dispose()
    {
        foreach (var routine in _routines) routine.Dispose();
        _sender.Dispose();
    }

    private ShardCall? UpdateListing()
    {
        // A new shard joins with its first listing. Until then no plan gives it slots, which it would serve without the users.
        var shard = _context.Shard;
        if (!shard.HasDefinitions) return null;
        if (_context.Inputs.Listing is { } actual && !(shard.Listing.HasJoined && shard.Listing.DescribesSame(actual)))
            return new(shard.Id, ShardOperation.Request<ShardDescribe>(ShardEncoder.Encode(actual)));
        if (_context.Inputs is { IsClusterModeOff: true, State.Features.HasShardRepair: true } && ShardDissolve.IsPossible(shard))
            return new(shard.Id, ShardOperation.Request<ShardDissolve>());
        return ShardLeave.IsDue(shard) ? new(shard.Id, ShardOperation.Request<ShardLeave>()) : null;
    }

    /// <summary>Deletes released keys, with the pauses in which derived state catches up.</summary>
    private IEnumerable<Suspension> Purge(MoveLimits limits)
    {
        foreach (var wait in _context.Repeat(previous => NextPurge(previous, limits)))
        {
            var (load, keys) = wait.Effect is null ? default : (new IndexingLoad(_context.Inputs.State, limits), CountLeftover());
            yield return wait;
            if (load.KeysMax is not null) yield return _context.Sleep(load.PauseAfter(keys - CountLeftover()));
        }

        long CountLeftover() => _context.Inputs.State.CountIn(_context.Shard.Leftover);
    }

    /// <summary>
    /// A pass over all keys deletes the released ones. While more slots are leaving, it waits until it is worth its cost, unless the plan
    /// brings some of them back.
    /// </summary>
    private ShardCall? NextPurge(ShardCall? previous, MoveLimits limits)
    {
        var (shard, state) = (_context.Shard, _context.Inputs.State);
        if (shard.Leftover.IsEmpty) return null;
        var cursor = (previous?.Reply!.Integer ?? 0) % ShardPurge.Cursors;
        var isDue = cursor > 0 || shard.Leaving.IsEmpty || state.CountIn(shard.Leftover) * PurgeDivisor >= state.Count
            || !shard.Leftover.Intersect(shard.Directory.Plan.Goal.SlotsOf(shard.Id)).IsEmpty;
        if (!isDue) return null;
        return new IndexingLoad(state, limits).KeysMax is { } keys
            ? new(shard.Id, ShardOperation.Request<ShardPurge>(cursor, keys))
            : new(shard.Id, ShardOperation.Request<ShardPurge>(cursor));
    }

    /// <summary>Sends the directory to another shard until that has logged the current revision.</summary>
    private IEnumerable<Suspension> AnnounceTo(int other)
    {
        var (sent, logged) = (-1L, -1L);
        return _context.Repeat(previous =>
        {
            var shard = _context.Shard;
            if (previous is not null) logged = sent;
            if (logged >= shard.Revision || shard.Directory.Shards[other].IsRemoved) return null;
            sent = shard.Revision;
            return new ShardCall(other, ShardOperation.Request<ShardLearn>(ShardEncoder.Encode(shard.Directory)));
        });
    }
}
