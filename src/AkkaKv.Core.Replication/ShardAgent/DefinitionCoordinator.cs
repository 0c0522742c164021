using System.Text;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Submits the changes of users, functions, scripts and indexes that one server's clients request to shard 0, and waits until every shard
/// has logged them (rule S6). The agent of shard 0 delivers them, whether or not a client waits. Used by one thread at a time.
/// </summary>
/// <param name="timeout">The time that each step of a change may take.</param>
internal sealed class DefinitionCoordinator(TimeSpan timeout)
{
    /// <summary>Begins the error for a change that has taken effect in some shards. ERR would mean that it was not executed.</summary>
    public const string AcceptedPrefix = "UNCERTAIN the change is accepted";

    /// <summary>The reply of a server to a call that its release does not have.</summary>
    public const string UnknownCallError = "ERR the command from another shard is unknown or malformed";

    private const string NotExecutedError =
        "NOREPLICAS shard 0, which keeps the users, functions and scripts, cannot be reached; nothing was changed";

    private const string UncertainError = "UNCERTAIN shard 0 did not reply in time; the change may or may not take effect";

    /// <summary>The longest pause between two polls of a shard's version.</summary>
    private const int PollMillisecondsMax = 250;

    /// <summary>The longest time for which another shard delays SCRIPT LOAD, which applications send while they serve requests.</summary>
    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromSeconds(1);

    private readonly List<Routine> _routines = [];

    /// <summary>The versions that shards are known to have logged.</summary>
    private readonly Dictionary<int, long> _logged = [];

    /// <summary>The shards that have missed a timeout and not caught up since. SCRIPT LOAD does not wait for them.</summary>
    private readonly SortedSet<int> _late = [];
    private ShardState? _own;
    private Instant _now;

    /// <summary>Returns the error if a shard lacks the current users, and so cannot authorize a change; otherwise null.</summary>
    public static string? FindRefusal(ShardState? shard) => shard switch
    {
        { Listing.IsRemoved: true } => "ERR this shard has been removed from its deployment; nothing was changed",
        { HasDefinitions: false } => "TRYAGAIN this shard has not received the users from shard 0 yet; nothing was changed",
        _ => null,
    };

    /// <summary>Begins a valid request. Any but SCRIPT LOAD must have passed <see cref="FindRefusal"/>.</summary>
    /// <param name="onDone">
    /// Called once, during a <see cref="Step"/>, with the reply. That is null for SCRIPT LOAD, which the caller then executes in its own
    /// shard, whatever has happened.
    /// </param>
    public void Begin(OwnedRequest request, Action<RespValue?> onDone) =>
        Start(OperationTable.Find(request.Arguments) is ScriptLoad ? LoadScript(request, onDone) : Change(request, onDone));

    /// <summary>
    /// Appends the <see cref="ShardCall"/>s that are due to a list. The host calls this after <see cref="Begin"/>, after it has completed a
    /// call, and at the returned time, which may have passed already.
    /// </summary>
    /// <param name="own">The state of this server's shard, as far as this server has applied it.</param>
    public Instant Step(ShardState? own, Instant now, List<ShardEffect> calls)
    {
        (_own, _now) = (own, now);
        Instant wake;
        do
        {
            // A routine may start others, and may wait for their end.
            wake = Instant.Never;
            for (var i = 0; i < _routines.Count; i++) wake = Instant.Min(wake, _routines[i].Step(now, calls));
        }
        while (_routines.RemoveAll(static routine => routine.HasEnded) > 0);
        return wake;
    }

    private static RespValue Error(string text) => new(RespKind.Error, Encoding.UTF8.GetBytes(text), 0, []);

    private static string LevelError(int shard) =>
        $"ERR {ModuleTable.Definitions.Noun} need feature level 6; upgrade all servers of shard {shard}";

    private IEnumerable<Suspension> Change(OwnedRequest request, Action<RespValue?> onDone)
    {
        // A call without a reply may still take effect. Only a change that was never sent is known to have none.
        var indexChange = DefinitionChanges.FindIndexChange(OperationTable.Find(request.Arguments), request.Arguments);
        var createsIndex = indexChange is { Creates: true };
        yield return Call(0, createsIndex ? Request<ShardRecipients>() : Request<ShardVersion>(), _now + timeout, out var probe);
        var refusals = new SortedList<int, string>();
        if (probe.Reply is null) refusals[0] = NotExecutedError;
        else if (createsIndex && probe.Reply.IsError) refusals[0] = probe.Reply.Text;
        var checks = (probe.Reply?.Items ?? []).Skip(1).Select(id => Start(RequireIndexes((int)id.Integer, refusals))).ToList();
        while (!checks.TrueForAll(static check => check.HasEnded)) yield return Suspension.Idle;
        if (refusals.Count > 0)
        {
            onDone(Error(refusals.Values[0]));
            yield break;
        }

        // A client that is told that its index exists goes on to query it.
        yield return Call(0, request, _now + (2 * timeout), out var change);
        var (reply, missing) = (change.Reply ?? Error(UncertainError), new List<int>());
        if (indexChange is not null && reply.Text == UnknownCallError) reply = Error(LevelError(shard: 0));
        if (!reply.IsError || (createsIndex && change.Reply is not null))
        {
            foreach (var wait in AwaitShards(timeout, skipsLate: false, missing)) yield return wait;
        }

        onDone(missing.Count == 0 || reply.IsError
            ? reply
            : Error($"{AcceptedPrefix}, but shard {missing.Min()} has not confirmed it in time; it will reach all shards later"));
    }

    /// <summary>A shard below feature level 6 would refuse every version with an index, and so miss all later changes of users.</summary>
    private IEnumerable<Suspension> RequireIndexes(int shard, SortedList<int, string> refusals)
    {
        yield return Call(shard, Request<ShardLevel>(), _now + timeout, out var call);
        if (call.Reply is null) refusals[shard] = $"NOREPLICAS shard {shard} cannot be reached; no index was created";
        else if (call.Reply.IsError && !call.Reply.Text.StartsWith("ERR ", StringComparison.Ordinal)) refusals[shard] = call.Reply.Text;
        else if (call.Reply.IsError) refusals[shard] = LevelError(shard);
    }

    private IEnumerable<Suspension> LoadScript(OwnedRequest request, Action<RespValue?> onDone)
    {
        if (!_late.Contains(0) && FindRefusal(_own) is null)
        {
            yield return Call(0, request, _now + ScriptTimeout, out var load);
            if (load.Reply is null) MarkLate(0, DefinitionState.Initial.Version);
            if (load.HasSucceeded)
            {
                foreach (var wait in AwaitShards(ScriptTimeout, skipsLate: true, missing: [])) yield return wait;
            }
        }

        onDone(null);
    }

    /// <summary>Waits until all shards have the current version of shard 0.</summary>
    /// <param name="missing">Receives the shards that have not confirmed it in time.</param>
    private IEnumerable<Suspension> AwaitShards(TimeSpan time, bool skipsLate, List<int> missing)
    {
        yield return Call(0, Request<ShardRecipients>(), _now + time, out var recipients);
        if (recipients.Reply is not { IsError: false, Items: [{ Integer: var version }, ..] items })
        {
            MarkLate(0, DefinitionState.Initial.Version);
            missing.Add(0);
            yield break;
        }

        Remember(0, version);
        var shards = items.Skip(1).Select(static id => (int)id.Integer).Where(id => !skipsLate || !_late.Contains(id)).ToList();
        var polls = shards.ConvertAll(shard => Start(Poll(shard, version, _now + time)));
        while (!polls.TrueForAll(static poll => poll.HasEnded)) yield return Suspension.Idle;
        missing.AddRange(shards.Where(shard => !HasLogged(shard, version)));
        foreach (var shard in missing) MarkLate(shard, version);
    }

    /// <summary>Polls the shard until it has the version, although no client waits. There is one such poll per shard at most.</summary>
    private void MarkLate(int shard, long version)
    {
        if (!_late.Add(shard)) return;
        _logged.Remove(shard);
        Start(Watch());

        IEnumerable<Suspension> Watch()
        {
            foreach (var wait in Poll(shard, version, Instant.Never)) yield return wait;
            _late.Remove(shard);
        }
    }

    private IEnumerable<Suspension> Poll(int shard, long version, Instant deadline)
    {
        for (var pause = 1; !HasLogged(shard, version) && _now < deadline; pause = Math.Min(2 * pause, PollMillisecondsMax))
        {
            if (shard != _own?.Id)
            {
                yield return Call(shard, Request<ShardVersion>(), Instant.Min(deadline, _now + AgentContext.CallTimeout), out var call);
                if (call.HasSucceeded) Remember(shard, call.Reply!.Integer);
                if (HasLogged(shard, version)) yield break;
            }

            yield return new Suspension(Instant.Min(deadline, _now + TimeSpan.FromMilliseconds(pause)));
        }
    }

    /// <summary>Returns true if a shard has logged a version or is removed. In its own shard, this server must have applied it.</summary>
    private bool HasLogged(int shard, long version)
    {
        var logged = shard == _own?.Id ? _own.Definitions.Version : _logged.GetValueOrDefault(shard);
        return logged >= version || _own?.Directory.Shards.ElementAtOrDefault(shard)?.IsRemoved == true;
    }

    private void Remember(int shard, long version) => _logged[shard] = Math.Max(_logged.GetValueOrDefault(shard), version);

    private static Suspension Call(int shard, OwnedRequest request, Instant until, out ShardCall call) =>
        new(until, call = new ShardCall(shard, request));

    private Routine Start(IEnumerable<Suspension> process)
    {
        _routines.Add(new Routine(process));
        return _routines[^1];
    }
}
