using AkkaKv.Core.Replication;

namespace AkkaKv.Core;

/// <summary>Asks the replica to pass a membership change on to the leader (M4).</summary>
/// <param name="Change">The change.</param>
/// <param name="Done">
/// Called on the replica's thread with the reason for a refusal, or with null if the request was sent. A request may be lost, so the caller
/// watches the roster in the status, and repeats the request while the version is unchanged.
/// </param>
internal sealed record ChangeMembers(MembershipChange Change, Action<string?> Done);
