using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// A condition of the replicated state that a snapshot must preserve. Most of them last for a few entries only, so the recorder takes a
/// snapshot at the first entry of a log at which each holds.
/// </summary>
/// <param name="Level">The feature level from which fixtures must contain the situation.</param>
internal sealed record Situation(string Name, int Level, Func<KeyValueState, bool> HoldsIn)
{
    public static IReadOnlyList<Situation> All { get; } =
    [
        new("staging with a partial record in an open collection", 5,
            static state => state.Staging.Area is { Id: > 0, Pending.IsEmpty: false } area && area.ToImage().OpenItem is not null),
        new("staging that holds expiry", 5, static state => state.Staging.LastCommit.HoldsExpiryUntil is not null),
        new("staging after a commit with users", 5, static state => state is { Staging.LastCommit.Id: > 0, Users: not null }),
        new("open upload", 5, static state => state.Uploads.ToImages().Any(static upload => upload.Received < upload.Buffer.Length)),
        new("changed settings", 5, static state => state.Settings.ToString().Length > 0),
        new("roster with a learner", 5, static state => HasMember(state, RosterRole.Learner)),
        new("roster with a read replica", 5, static state => HasMember(state, RosterRole.ReadReplica)),
        new("roster with a leaving member", 5, static state => HasMember(state, RosterRole.Leaving)),
        new("joint roster", 5, static state => state.Stores.Roster is { IsJoint: true }),
        new("roster with a former member", 5, static state => state.Stores.Roster is { Former.Length: > 0 }),
        new("offered definitions", 5, static state => state.Shard?.Definitions is { } held && held.Offered > held.Version),
        new("received definitions", 5, static state => state is { Shard: { Id: > 0, HasDefinitions: true }, ScriptsKept.Libraries: > 0 }),
        new("script that only one shard has", 5, static state => state.Shard?.Definitions.LocalLoads > 0),
        new("outgoing move that copies", 5, static state => state.Shard?.Outgoing?.Phase == MovePhase.Copying),
        new("outgoing move that is frozen", 5, static state => state.Shard?.Outgoing?.Phase == MovePhase.Frozen),
        new("outgoing move that is released", 5, static state => state.Shard?.Outgoing?.Phase == MovePhase.Released),
        new("outgoing move that is aborted", 5, static state => state.Shard?.Outgoing?.Phase == MovePhase.Aborted),
        new("keys of released slots", 5, static state => state.Shard is { } shard && state.CountIn(shard.Leftover) > 0),
        new("incoming move with keys", 5,
            static state => state is { Shard.Incoming.IsSealed: false, Staging.Area.Databases.Count: > 0 }),
        new("incoming move that is sealed", 5, static state => state.Shard?.Incoming?.IsSealed == true),
        new("finished move", 5, static state => state is { Shard: { IsMoving: false, LastImports.Count: > 0 }, Count: > 0 }),
        new("removed shard", 5, static state => state.Shard?.Listing.IsRemoved == true),
        new("staging that replaces only keys", 6, static state => state.Staging.Area?.Mode == Core.Staging.StagingMode.ReplaceKeys),
        new("deferred move", 6, static state => state.Shard is { Deferred.IsEmpty: false }),
        new("successor of a lost shard", 6, static state => state.Shard is { IsSuspended: true, IndexOffset: > 0 }),
        new("time that scripts have read", 6, static state => state.Parts.ScriptClock.Last > 0),
        new("time of the last backup", 6, static state => state.Parts.BackupTime.Value > 0),
        new("search index", 6, static state => state.FindTable(Core.Search.IndexTable.Table) is not null),
        new("tagged change ids", 6, static state => state.Staging.LastCommit.TagsChangeIds),
        new("eviction that is behind", 7, static state => UseOf(state)?.Pressure == MemoryPressure.Evicting),
        new("hard memory limit", 7, static state => UseOf(state)?.IsAtHardLimit == true),
        new("lead of the cluster time", 8, static state => state.Parts.ClockLead.Value > 0),
    ];

    private static MemoryUse? UseOf(KeyValueState state) => state.MemoryLimits is { } limits ? new MemoryUse(state, limits) : null;

    private static bool HasMember(KeyValueState state, RosterRole role) =>
        state.Stores.Roster is { } roster && roster.Members.Any(member => roster.RoleOf(member.Ordinal) == role);
}
