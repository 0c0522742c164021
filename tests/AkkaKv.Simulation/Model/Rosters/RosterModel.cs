using System.Numerics;
using System.Runtime.InteropServices;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// Rules M1 to M7 for four servers, as state transitions. A server that does not vote is a learner or a read replica, so the steps of M4
/// that leave the voters unchanged are epochs that repeat the roster. <see cref="Protocol"/> covers writes, clocks, restarts and disks.
/// </summary>
/// <remarks>
/// <para>
/// No step of an epoch depends on a later epoch. Any schedule can therefore be reordered so that epochs begin in ascending order, and a
/// leader receives the replies of a majority at once. Messages may still be lost, or arrive after any number of later takeovers.
/// </para>
/// <para>
/// A lease is a flag that ends with a promise or with a later leader's wait. It never disables a step, so it is granted as soon as the
/// rules allow, and again after a wait if its leader still has a majority.
/// </para>
/// </remarks>
internal sealed class RosterModel : IModel
{
    public const string EntryLost = "I4: committed entry missing in a later leader's log";
    public const string HolderBehind = "I6: lease holder lacks a visible entry";
    public const string StaleReadIndex = "a majority confirms a stale read index";

    private const int Everyone = (1 << RosterState.ServerCount) - 1;

    private readonly RosterBounds _bounds;
    private readonly RosterMutant _mutant;
    private readonly int[] _targets;
    private readonly List<ModelStep> _steps = [];

    public RosterModel(RosterBounds bounds)
    {
        bounds.Validate();
        (_bounds, _mutant) = (bounds, bounds.Mutant);
        _targets = [.. bounds.Targets?.Split(',').Select(RosterBounds.ParseSet) ?? Enumerable.Range(1, Everyone)];
    }

    public byte[] Initial()
    {
        var bytes = new byte[RosterState.Size];
        var state = new RosterState(bytes);
        var voters = RosterBounds.ParseSet(_bounds.FirstVoters);
        state.Replicas.Fill(new RosterReplica { Promised = 1, Last = 1 });
        state.Epochs[1] = new RosterEpoch { Log = 1 << 1, Roster = (byte)new Voters(voters, voters).Bits, IsCommitted = true };
        state.Epochs[1].HasWaited = true;
        GrantLeases(state);
        return bytes;
    }

    public ReadOnlySpan<ModelStep> StepsFrom(byte[] state)
    {
        var view = new RosterState(state);
        var latest = view.Latest;
        _steps.Clear();
        for (var epoch = 2; epoch <= latest; epoch++) AddStepsOfLeader(view, epoch);
        var mayBegin = latest < _bounds.Epochs && (latest > _bounds.Settled || view.Epochs[latest].IsCommitted);
        for (var owner = 0; owner < RosterState.ServerCount && mayBegin; owner++)
        {
            if (latest >= _bounds.Owners.Length || _bounds.Owners[latest] == owner) AddTakeovers(view, latest + 1, owner);
        }

        return CollectionsMarshal.AsSpan(_steps);
    }

    /// <summary>Every step that <see cref="StepsFrom"/> returns is enabled.</summary>
    public bool TryStep(byte[] state, ModelStep step)
    {
        var view = new RosterState(state);
        var (kind, number, server, argument) = step;
        ref var epoch = ref view.Epochs[number];
        if (kind == StepKind.TakeOver) TakeOver(view, number, server, promisers: argument & 0xFF, new Voters(argument >> 8));
        else if (kind == StepKind.Promise) Promise(view, number, server);
        else if (kind == StepKind.Replicate) view.Replicas[server].Last = (byte)EpochAt(epoch.Log, argument);
        else if (kind == StepKind.Wait) Wait(view, number);
        else epoch = epoch with { IsCommitted = true, HasWaited = true, Succeeds = 0 };
        GrantLeases(view);
        SkipIdleWaits(view);
        return true;
    }

    public string? FindViolation(byte[] state)
    {
        var view = new RosterState(state);
        var (visible, latest) = (0, view.Latest);
        for (var epoch = 1; epoch <= latest; epoch++)
        {
            if ((visible & ~view.Epochs[epoch].Log) != 0) return EntryLost;
            if (view.Epochs[epoch].IsCommitted) visible |= view.Epochs[epoch].Log;
        }

        foreach (var replica in view.Replicas)
        {
            if (replica.HasLease && (visible & ~view.Epochs[replica.Last].Log) != 0) return HolderBehind;
        }

        // R8: a read that arrives now is served at the leader's commit index if a majority acknowledges the next heartbeat.
        for (var number = 1; number < latest; number++)
        {
            var epoch = view.Epochs[number];
            var isStale = epoch.IsCommitted && (visible & ~epoch.Log) != 0;
            if (isStale && IsMajority(epoch.Voters, view.Followers(number), RosterMutant.LearnersConfirmReads)) return StaleReadIndex;
        }

        return null;
    }

    public string Describe(byte[] state) => new RosterState(state).ToString();

    public override string ToString() => _bounds.ToString();

    /// <summary>Returns the epoch of the entry at a 1-based index of a log.</summary>
    private static int EpochAt(int log, int index) =>
        index == 1 ? BitOperations.TrailingZeroCount(log) : EpochAt(log & (log - 1), index - 1);

    private static void Promise(RosterState state, int epoch, int server) =>
        state.Replicas[server] = state.Replicas[server] with { Promised = (byte)epoch, HasLease = false };

    private static void Wait(RosterState state, int number)
    {
        ref var epoch = ref state.Epochs[number];
        foreach (ref var replica in state.Replicas) replica.HasLease &= !IsAwaited(replica, epoch, number);
        (epoch.HasWaited, epoch.Succeeds) = (true, 0);
    }

    /// <summary>R3, M6: returns whether a replica has a lease that the wait of an epoch's leader outlasts.</summary>
    private static bool IsAwaited(RosterReplica replica, RosterEpoch epoch, int number) =>
        replica.HasLease && (epoch.Succeeds == 0 ? replica.Promised < number : replica.Promised == epoch.Succeeds);

    /// <summary>Merges equivalent states: a wait that ends no lease only enables steps, so it is over at once.</summary>
    private static void SkipIdleWaits(RosterState state)
    {
        for (var number = state.Latest; number > 1; number--)
        {
            var isIdle = !state.Epochs[number].HasWaited;
            foreach (var replica in state.Replicas) isIdle &= !IsAwaited(replica, state.Epochs[number], number);
            if (isIdle) Wait(state, number);
        }
    }

    /// <summary>M3: returns whether a leader succeeds itself, so that no other has committed anything since its previous epoch.</summary>
    private bool IsSuccession(RosterState state, int previous, int best, RosterMutant ignoresRivals, RosterMutant ignoresCommit) =>
        previous > 0 && (best == previous || _mutant == ignoresRivals) && (state.Epochs[previous].IsCommitted || _mutant == ignoresCommit);

    /// <summary>M1: returns whether the servers are a majority of a roster.</summary>
    private bool IsMajority(Voters voters, int servers, RosterMutant countsLearners) => _mutant == countsLearners
        ? Voters.AreEnough(servers, voters.Old) && Voters.AreEnough(servers, voters.New)
        : voters.HaveMajority(servers);

    /// <summary>Returns the voters that decide. Only a mutant ignores one of the two sets.</summary>
    private Voters Deciding(Voters voters, RosterMutant onlyOld, RosterMutant onlyNew) =>
        _mutant == onlyOld ? new Voters(voters.Old, voters.Old) : _mutant == onlyNew ? new Voters(voters.New, voters.New) : voters;

    private void AddStepsOfLeader(RosterState state, int number)
    {
        var epoch = state.Epochs[number];
        var length = BitOperations.PopCount(epoch.Log);
        for (var server = 0; server < RosterState.ServerCount; server++)
        {
            var replica = state.Replicas[server];
            if (replica.Promised < number) _steps.Add(new ModelStep(StepKind.Promise, number, server));
            if (replica.Promised != number) continue;

            // R4: a replica may receive any prefix of the leader's log that it does not have yet.
            var common = BitOperations.PopCount((uint)(epoch.Log & state.Epochs[replica.Last].Log));
            for (var index = common + 1; index <= length; index++) _steps.Add(new ModelStep(StepKind.Replicate, number, server, index));
        }

        if (epoch.IsCommitted) return;
        if (!epoch.HasWaited) _steps.Add(new ModelStep(StepKind.Wait, number));
        var deciding = Deciding(epoch.Voters, RosterMutant.OldVotersCommit, RosterMutant.NewVotersCommit);
        var followers = state.Followers(number);
        if (!IsMajority(deciding, followers & state.Holders(number), RosterMutant.LearnersCommit)) return;

        // M5: there is no wait if all voters of the adopted roster have promised.
        var adopted = state.Epochs[EpochAt(epoch.Log, length - 1)].Voters;
        var awaited = _mutant == RosterMutant.WaitForNewVotersOnly ? epoch.Voters.New : adopted.All;
        if (epoch.HasWaited || (awaited & ~followers) == 0) _steps.Add(new ModelStep(StepKind.Commit, number, epoch.Owner, length));
    }

    /// <summary>M2: adds a takeover for each set of promises that is a majority of the roster of its best log.</summary>
    private void AddTakeovers(RosterState state, int epoch, int owner)
    {
        var previous = state.LastLedBy(owner);
        for (var promisers = 1; promisers <= Everyone; promisers++)
        {
            if ((promisers >> owner & 1) == 0) continue;
            var best = state.BestLog(promisers);
            var counted = state.Epochs[_mutant == RosterMutant.OwnRoster ? state.Replicas[owner].Last : best].Voters;
            var deciding = Deciding(counted, RosterMutant.OldVotersPromise, RosterMutant.NewVotersPromise);
            if (!IsMajority(deciding, promisers, RosterMutant.LearnersPromise)) continue;

            Add(state.Epochs[best].Voters, promisers);
            if (!IsSuccession(state, previous, best, RosterMutant.StalePlan, RosterMutant.ChangeOnUncommitted)) continue;

            // M4: a joint roster leads to its new voters, and any other to a joint roster.
            var current = state.Epochs[previous].Voters;
            foreach (var target in current.IsJoint ? new ReadOnlySpan<int>([current.New]) : _targets)
            {
                var next = new Voters(_mutant == RosterMutant.NoJointRoster ? target : current.New, target);
                if (next != current) Add(next, promisers);
            }
        }

        // M7: only voters lead.
        void Add(Voters voters, int promisers)
        {
            if ((voters.All >> owner & 1) != 0) _steps.Add(new ModelStep(StepKind.TakeOver, epoch, owner, promisers | (voters.Bits << 8)));
        }
    }

    private void TakeOver(RosterState state, int epoch, int owner, int promisers, Voters voters)
    {
        var (previous, best) = (state.LastLedBy(owner), state.BestLog(promisers));
        var knowsLeases = IsSuccession(state, previous, best, RosterMutant.OwnLeasesAfterRival, RosterMutant.OwnLeasesAfterUncommitted);
        state.Epochs[epoch] = new RosterEpoch
        {
            Log = (byte)(state.Epochs[best].Log | (1 << epoch)),
            Owner = (byte)owner,
            Roster = (byte)voters.Bits,
            Succeeds = (byte)(knowsLeases ? previous : 0),
        };
        for (var server = 0; server < RosterState.ServerCount; server++)
        {
            if ((promisers >> server & 1) != 0) Promise(state, epoch, server);
        }
    }

    /// <summary>R6, M5: a leader with a majority grants leases to the new voters that have its committed barrier.</summary>
    private void GrantLeases(RosterState state)
    {
        for (var server = 0; server < RosterState.ServerCount; server++)
        {
            ref var replica = ref state.Replicas[server];
            if (replica.HasLease || replica.Last != replica.Promised || !state.Epochs[replica.Last].IsCommitted) continue;
            var voters = state.Epochs[replica.Last].Voters;
            var eligible = _mutant switch
            {
                RosterMutant.LeasesForLeaving => voters.All,
                RosterMutant.LeasesForLearners => voters.New | ~voters.All,
                _ => voters.New,
            };
            replica.HasLease = (eligible >> server & 1) != 0
                && IsMajority(voters, state.Followers(replica.Last), RosterMutant.LearnersConfirmLeases);
        }
    }
}
