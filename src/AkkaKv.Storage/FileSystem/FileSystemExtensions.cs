namespace AkkaKv.Storage.FileSystem;

internal static class FileSystemExtensions
{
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
