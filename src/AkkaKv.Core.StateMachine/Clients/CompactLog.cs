namespace AkkaKv.Core;

/// <summary>Asks a server to write a snapshot now, so that a restart does not replay the entries that it has applied so far.</summary>
/// <param name="Requests">Has counted this request, and is told when the snapshot is current.</param>
internal sealed record CompactLog(RequestCounter Requests);
