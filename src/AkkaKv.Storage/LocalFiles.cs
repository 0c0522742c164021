using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>Selects the <see cref="IFileSystem"/> implementation for this operating system.</summary>
internal static class LocalFiles
{
    /// <summary>Whether the process uses the storage code for other operating systems, which a test can request on Linux.</summary>
    public static bool IsPortable { get; set; } =
        !OperatingSystem.IsLinux() || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("AKKAKV_TEST_PORTABLE"));

    /// <summary>Opens a directory, creating it if needed.</summary>
    /// <param name="directory">The directory's path.</param>
    /// <exception cref="StorageRefusedException">The directory is inaccessible.</exception>
    public static IFileSystem In(string directory) => IsPortable ? new PortableFileSystem(directory) : new OsFileSystem(directory);
}
