namespace AkkaKv.Core.Replication;

/// <summary>Whether a store may be a second one that was bootstrapped by accident (R15). The host stores it beside the log.</summary>
/// <param name="IsConfirmed">
/// False if the store has bootstrapped by itself, or is about to, and no operator has shown since that this was intended.
/// </param>
/// <param name="YieldedTo">The claim because of which an unconfirmed store has stopped serving; otherwise null.</param>
internal sealed record StoreOrigin(bool IsConfirmed, Claim? YieldedTo = null)
{
    public static StoreOrigin Confirmed { get; } = new(IsConfirmed: true);

    public static StoreOrigin Unconfirmed { get; } = new(IsConfirmed: false);
}
