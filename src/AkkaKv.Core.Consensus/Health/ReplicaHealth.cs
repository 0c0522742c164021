namespace AkkaKv.Core.Replication;

/// <summary>What a replica reports about itself with each heartbeat acknowledgement (rule R29).</summary>
/// <param name="DiskWait">How long its oldest outstanding log write has waited.</param>
/// <param name="Contacts">The servers that it has heard recently.</param>
internal readonly record struct ReplicaHealth(TimeSpan DiskWait, ReplicaSet Contacts);
