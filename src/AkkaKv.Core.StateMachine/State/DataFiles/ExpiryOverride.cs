namespace AkkaKv.Core.State;

/// <summary>
/// The version and expiry of a key that has got another expiry since its data file was written. They replace those in the file, so that the
/// value need not be written again. The default overrides nothing.
/// </summary>
internal readonly record struct ExpiryOverride(LogIndex Version, long ExpireAt)
{
    /// <summary>The usual size in a manifest.</summary>
    public const int EncodedBytes = 12;

    public bool IsSet => Version != LogIndex.Zero;

    /// <summary>Returns a key's outline with this version and expiry.</summary>
    public ItemOutline ApplyTo(in ItemOutline outline) =>
        IsSet ? outline with { Header = outline.Header with { Version = Version, ExpireAt = ExpireAt } } : outline;
}
