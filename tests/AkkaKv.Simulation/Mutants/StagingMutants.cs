using System.Runtime.CompilerServices;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Mutants of staging, uploads and stored users (rules R26, R28, R31).</summary>
internal static class StagingMutants
{
    /// <summary>One replica treats a commit like any chunk, and keeps answering reads while it is in its log.</summary>
    public static void MarkNoKeys(SimulatedServer server)
    {
        if (server.Id.Ordinal == 1 && server.Replica?.State is { } state) MarksOf(state).MarkAll(LogIndex.Zero);
    }

    /// <summary>A replica loses the open area with each restart, as if its snapshots did not store it.</summary>
    public static void ForgetAreaAtStart(SimulatedServer server)
    {
        if (server.Replica?.State is { WorkDone: 0, Staging.Area: { } area } state) state.Staging.End(area.Id);
    }

    /// <summary>A replica loses the open uploads with each restart, as if its snapshots did not store them.</summary>
    public static void ForgetUploadsAtStart(SimulatedServer server)
    {
        if (server.Replica is { IsExecutingLargeWork: false, State: { WorkDone: 0 } state }) state.Uploads.Expire(Item.NoExpiry - 1);
    }

    /// <summary>A replica applies the lines of ACL LIST as rules with each restart, as if its snapshots stored those.</summary>
    public static void ReparseUsersAtStart(SimulatedServer server)
    {
        if (server.Replica is not { IsExecutingLargeWork: false, State: { WorkDone: 0, Users: { } users } state }) return;
        UserList.ReadUntrimmed(users.ToString(), Features.Current, out var parsed);
        state.Parts.Users.Reset(parsed);
    }

    /// <summary>One replica makes an area visible before the commit.</summary>
    public static void PublishEarly(SimulatedServer server)
    {
        if (server.Id.Ordinal == 1 && server.Replica?.State is { Staging.Area.Offset: > 400 } state)
            state.Staging.Commit(holdsExpiry: false, state.Timestamp, state.Features);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_pending")]
    private static extern ref readonly PendingMarks MarksOf(KeyValueState state);
}
