using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>Selects the <see cref="IFileSystem"/> implementation for this operating system.</summary>
internal static class LocalFiles
{
    /// <summary>Opens a directory, creating it if needed.</summary>
    /// <param name="directory">The directory's path.</param>
    /// <param name="isPortable">Uses the portable implementation even on Linux.</param>
    /// <exception cref="StorageRefusedException">The directory is inaccessible.</exception>
    public static IFileSystem In(string directory, bool isPortable = false) =>
        OperatingSystem.IsLinux() && !isPortable ? new OsFileSystem(directory) : new PortableFileSystem(directory);
}
