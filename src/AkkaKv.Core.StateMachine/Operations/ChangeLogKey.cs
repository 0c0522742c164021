using AkkaKv.Core.Operations.Legacy;

namespace AkkaKv.Core.Operations;

/// <summary>The key under which clients read the log as a stream. It holds no value, and belongs to no hash slot.</summary>
internal static class ChangeLogKey
{
    public static ReadOnlySpan<byte> Name => "akkakv:changes"u8;

    /// <summary>Returns the error for a write to the change log.</summary>
    public static string ReadOnlyError(Features features) =>
        features.UsesLegacyErrors ? LegacyErrors.ChangeLogIsReadOnly : "ERR akkakv:changes is the stream of all changes, and is read-only";
}
