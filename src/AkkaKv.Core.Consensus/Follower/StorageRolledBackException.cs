namespace AkkaKv.Core.Replication;

/// <summary>
/// The storage lacks a promise or entries that it acknowledged, because it was restored from an older copy (rule R12, hazard H33). It must
/// neither vote nor acknowledge, so the host ends the process. The server can return only after its files are set aside and the other
/// servers seed new storage.
/// </summary>
internal sealed class StorageRolledBackException : Exception
{
    public StorageRolledBackException()
    {
    }

    /// <param name="message">What the storage acknowledged, and what it contains now.</param>
    public StorageRolledBackException(string message)
        : base(message)
    {
    }

    public StorageRolledBackException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
