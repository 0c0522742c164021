namespace AkkaKv.Core.Replication;

/// <summary>Which of its limits the data reaches first, as one server sees it (rule R23). INFO reports the names.</summary>
internal enum MemoryBound : byte
{
    /// <summary>There is no limit, or it is not known.</summary>
    None,

    /// <summary>The value that CONFIG SET has given <c>maxmemory</c>.</summary>
    ConfigSet,

    /// <summary>This server's setting <c>max-memory</c>.</summary>
    MaxMemory,

    /// <summary>This server's setting <c>max-data</c>.</summary>
    MaxData,

    /// <summary>This server's heap, which has no space for a larger <c>max-memory</c>, or from which its default follows.</summary>
    Heap,

    /// <summary>Another server has a lower limit.</summary>
    OtherServer,
}
