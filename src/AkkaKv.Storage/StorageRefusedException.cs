namespace AkkaKv.Storage;

/// <summary>
/// The data directory is intact but this server cannot use it: another process has locked it, it belongs to another server, its format
/// version is unsupported, or access is denied. Nothing was modified.
/// </summary>
internal sealed class StorageRefusedException : Exception
{
    public StorageRefusedException()
    {
    }

    public StorageRefusedException(string message)
        : base(message)
    {
    }

    public StorageRefusedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
