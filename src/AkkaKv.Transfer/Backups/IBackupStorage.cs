namespace AkkaKv.Transfer;

/// <summary>
/// A place that holds backups, such as the file system. A path is what the operator writes, and so names a backup in messages too. Failures
/// throw <see cref="IOException"/>.
/// </summary>
internal interface IBackupStorage
{
    /// <summary>Opens a backup for reading. Only the stream of a pipe cannot seek.</summary>
    Stream Open(string path);

    /// <summary>
    /// Writes a backup and reads it back. A failure leaves nothing at the path, or a whole backup that could not be read back.
    /// </summary>
    /// <param name="path">A path that does not exist yet.</param>
    /// <param name="produce">Passes the content to a sink, chunk by chunk.</param>
    /// <param name="check">Throws to refuse the content, before the backup appears at the path.</param>
    /// <returns>The states in the backup, without their items, and its length in bytes.</returns>
    (BackupContent Content, long Length) Write(string path, Action<BackupFile.ChunkSink> produce, Action<BackupContent>? check);

    /// <summary>Stores a small file durably and as a whole, and creates its directory. It may replace a file.</summary>
    void Put(string path, ArraySegment<byte> content);

    /// <summary>Returns the names of the files in a directory in ordinal order, without those in its subdirectories.</summary>
    /// <param name="directory">A path that ends with a slash.</param>
    /// <param name="after">If not null, only later names are returned, and a missing directory counts as empty.</param>
    IEnumerable<string> List(string directory, string? after = null);

    /// <summary>Returns the names of the subdirectories, without a slash. A missing directory counts as empty.</summary>
    IEnumerable<string> ListDirectories(string directory);

    void Delete(string path);
}
