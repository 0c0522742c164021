namespace AkkaKv.Core;

/// <summary>
/// The milestones of a command's entry on this server, for tracing. Each is measured backwards from the time of the result.
/// </summary>
/// <param name="Received">The entry was appended to the local log. Earlier time was spent queuing at the leader and in transit.</param>
/// <param name="Durable">The entry was on the local disk; null if the result did not wait for that.</param>
/// <param name="Committed">The entry was known to be committed.</param>
internal sealed record EntryTimes(TimeSpan Received, TimeSpan? Durable, TimeSpan Committed);
