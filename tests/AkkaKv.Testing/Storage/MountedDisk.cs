namespace AkkaKv.Testing;

/// <summary>A small file system of its own under a directory. Disposing unmounts it.</summary>
internal sealed class MountedDisk : IDisposable
{
    private readonly string _directory;

    private MountedDisk(string directory) => _directory = directory;

    /// <summary>The file system of the tests that fill a disk. <c>tests/machines/filesystems</c> selects others.</summary>
    public static string FileSystemUnderTest { get; } =
        Environment.GetEnvironmentVariable("AKKAKV_TEST_FILESYSTEM") is { Length: > 0 } name ? name : "tmpfs";

    /// <summary>Mounts a tmpfs, or an image on a loop device.</summary>
    /// <param name="freeMebibytes">The free space. An image is as large as its file system demands, and a file takes up the rest.</param>
    /// <param name="reason">Why the result is null.</param>
    public static MountedDisk? TryMount(string directory, string fileSystem, int freeMebibytes, out string reason)
    {
        reason = "mounting needs root on Linux";
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess) return null;
        Directory.CreateDirectory(directory);
        var image = directory + ".img";
        string[][] commands = fileSystem == "tmpfs"
            ? [["mount", "-t", "tmpfs", "-o", $"size={freeMebibytes}m", "tmpfs", directory]]
            :
            [
                ["truncate", "-s", $"{freeMebibytes + 320}M", image], [$"mkfs.{fileSystem}", "-q", image],
                ["mount", "-o", "loop", image, directory],
            ];
        var failure = commands.Select(static command => ChildProcess.TryRun(command[0], command[1..])).FirstOrDefault(
            static result => !result.Succeeded, (Succeeded: true, Output: ""));
        File.Delete(image); // The loop device keeps it until it is unmounted.
        reason = failure.Output.Trim();
        if (!failure.Succeeded) return null;

        var excess = new DriveInfo(directory).AvailableFreeSpace - ((long)freeMebibytes << 20);
        if (excess > 0)
        {
            var ballast = Path.Combine(directory, "ballast");
            File.OpenHandle(ballast, FileMode.CreateNew, FileAccess.Write, preallocationSize: excess).Dispose();
        }

        return new MountedDisk(directory);
    }

    public void Dispose() => ChildProcess.TryRun("umount", "--lazy", _directory);
}
