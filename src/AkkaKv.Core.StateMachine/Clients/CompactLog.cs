namespace AkkaKv.Core;

/// <summary>Asks a server to write a snapshot now, so that a restart does not replay the entries that it has applied so far.</summary>
internal sealed record CompactLog;
