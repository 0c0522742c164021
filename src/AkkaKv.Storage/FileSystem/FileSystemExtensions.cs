namespace AkkaKv.Storage.FileSystem;

internal static class FileSystemExtensions
{
    private static readonly byte[] Zeros = new byte[IoThrottle.ChunkBytes];

    /// <summary>Returns a file's full path, for error messages.</summary>
    public static string PathOf(this IFileSystem files, string name) => Path.Combine(files.Root, name);

    /// <summary>Replaces a small file atomically. After a crash the file has either its old or its new content.</summary>
    public static void Replace(this IFileSystem files, string name, ReadOnlySpan<byte> content)
    {
        var temporary = FileNames.TemporaryFor(name);
        using (var file = files.Create(temporary))
        {
            file.Write(0, content);
            file.Sync();
        }

        files.Rename(temporary, name);
        files.SyncDirectory();
    }

    /// <summary>Opens a file that durable data refers to.</summary>
    /// <param name="whenMissing">The reason for the exception.</param>
    /// <exception cref="DamagedDataException">The file does not exist.</exception>
    public static IFile OpenRequired(this IFileSystem files, string name, string whenMissing)
    {
        try
        {
            return files.Open(name);
        }
        catch (StorageFailureException exception) when (exception.ErrorNumber == NativeFile.NoEntry)
        {
            throw new DamagedDataException(files.PathOf(name), 0, whenMissing);
        }
    }

    /// <summary>Reads like <see cref="IFile.Read"/>, from a file whose content was durable.</summary>
    /// <exception cref="DamagedDataException">The disk cannot read the bytes.</exception>
    public static int ReadDurable(this IFile file, long offset, Span<byte> destination, string path)
    {
        try
        {
            return file.Read(offset, destination);
        }
        catch (StorageFailureException exception) when (exception.IsUnreadable)
        {
            throw new DamagedDataException(path, offset, "the read failed with an I/O error");
        }
    }

    public static void WriteZeros(this IFile file, long offset, long length)
    {
        for (var done = 0L; done < length; done += Zeros.Length)
            file.Write(offset + done, Zeros.AsSpan(0, (int)Math.Min(Zeros.Length, length - done)));
    }

    public static void DeleteIfPresent(this IFileSystem files, string name)
    {
        try
        {
            files.Delete(name);
        }
        catch (StorageFailureException exception) when (exception.ErrorNumber == NativeFile.NoEntry)
        {
            // There is nothing to delete.
        }
    }

    /// <summary>Renames a file. Returns false if the disk is too full for the new directory entry.</summary>
    public static bool TryRename(this IFileSystem files, string name, string newName)
    {
        try
        {
            files.Rename(name, newName);
            return true;
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull)
        {
            return false;
        }
    }
}
