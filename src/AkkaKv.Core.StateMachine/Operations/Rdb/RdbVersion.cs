namespace AkkaKv.Core.Operations.Rdb;

/// <summary>The versions of the RDB format that introduced an encoding.</summary>
internal static class RdbVersion
{
    /// <summary>Redis 2.6, which introduced DUMP.</summary>
    public const ushort Dump = 6;

    /// <summary>Redis 4, which also introduced the values of modules.</summary>
    public const ushort BinaryScores = 8;

    /// <summary>Redis 7, which introduced functions and the streams' entries-added counter.</summary>
    public const ushort Libraries = 10;

    /// <summary>Redis 7.4.</summary>
    public const ushort FieldExpiry = 12;

    /// <summary>Returns true for Valkey's own format. Redis assigns other meanings to some of its type bytes.</summary>
    public static bool IsValkey(ushort version) => version >= 80;
}
