namespace AkkaKv.Core.Replication;

/// <summary>When a server without data takes part in the bootstrap of a new cluster (R15).</summary>
internal enum BootstrapMode : byte
{
    /// <summary>Once it has listened for claims.</summary>
    Automatic,

    /// <summary>Only while an operator runs <c>init</c>.</summary>
    OnInit,

    /// <summary>Like <see cref="OnInit"/>. Until then it contacts no peer, because its ordinal may be another server's.</summary>
    Joining,
}
