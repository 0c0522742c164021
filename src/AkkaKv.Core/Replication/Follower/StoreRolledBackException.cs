namespace AkkaKv.Core.Replication;

/// <summary>
/// The store lacks a promise or entries that it acknowledged, because it was restored from an older copy (rule R12, hazard H33). It must
/// neither vote nor acknowledge, so the host ends the process. The server can return only after its files are set aside and the other
/// servers seed a new store.
/// </summary>
internal sealed class StoreRolledBackException : Exception
{
    public StoreRolledBackException()
    {
    }

    /// <param name="message">What the store acknowledged, and what it contains now.</param>
    public StoreRolledBackException(string message)
        : base(message)
    {
    }

    public StoreRolledBackException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
