namespace AkkaKv.Storage;

/// <summary>
/// Data that was once durable is corrupt, missing or stale (rule R12). The server refuses to start and exits with code 3. With
/// <c>--discard-damaged</c>, it instead quarantines the files, starts uninitialized and recovers the data from its peers.
/// </summary>
internal sealed class DamagedDataException : Exception
{
    public DamagedDataException()
        : this("damaged data")
    {
    }

    public DamagedDataException(string message)
        : base(message) => File = "";

    public DamagedDataException(string message, Exception innerException)
        : base(message, innerException) => File = "";

    /// <param name="file">The file's path.</param>
    /// <param name="offset">The offset at which the damage starts.</param>
    /// <param name="reason">A clause that describes the damage.</param>
    public DamagedDataException(string file, long offset, string reason)
        : base($"damaged data in {file} at offset {offset}: {reason}")
    {
        File = file;
        Offset = offset;
    }

    public string File { get; }

    public long Offset { get; }
}
