namespace AkkaKv.Core;

/// <summary>Asks a server to remove from its files whatever has been deleted or overwritten so far.</summary>
/// <param name="Requests">Has counted this request, and is told when the log, the snapshot and the data files are clean.</param>
internal sealed record EraseDeleted(RequestCounter Requests);
