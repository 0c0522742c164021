namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// Opens, renames and deletes files as Unix does, within the rules of Windows. Windows refuses to replace a file that is open, and may keep
/// the name of a deleted one until it is closed. It does rename an open file, so such a file is first moved aside. Linux follows the same
/// rules, so that they are tested there. Thread-safe.
/// </summary>
internal static class PortableNames
{
    private const string ReplacedExtension = ".replaced";
    private const string DeletedExtension = ".deleted";
    private const int SharingViolation = unchecked((int)0x80070020);

    /// <summary>A virus scanner or an indexer opens new files for a moment. After these attempts, the refusal is a failure.</summary>
    private const int AttemptsMax = 100;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Hides the steps of a replacement from other threads, which may use another instance for the same directory.</summary>
    private static readonly Lock Steps = new();

    public static string[] List(string directory)
    {
        lock (Steps) return Array.FindAll(Directory.GetFiles(directory), static path => !IsAside(path));
    }

    /// <summary>Opens a file so that it can be shared, renamed and deleted. Only its owner can read a new file.</summary>
    public static FileStream Open(string path, FileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (mode != FileMode.Open && !OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        FileStream? file = null;
        Run(() => file = new FileStream(path, options));
        return file!;
    }

    /// <summary>If the process dies while it replaces an open file, <see cref="Recover"/> leaves either the old or the new one.</summary>
    public static void Rename(string path, string newPath) => Run(() =>
    {
        var aside = MoveAsideIfOpen(newPath, ReplacedExtension);
        try
        {
            File.Move(path, newPath, overwrite: true);
        }
        catch when (aside is not null)
        {
            File.Move(aside, newPath);
            throw;
        }

        if (aside is not null) Discard(aside);
    });

    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    public static void Delete(string path) => Run(() =>
    {
        if (!File.Exists(path)) throw new FileNotFoundException("No such file or directory");
        if (MoveAsideIfOpen(path, DeletedExtension) is { } aside) Discard(aside);
        else File.Delete(path);
    });

    /// <summary>Undoes or completes what a process has left half done. The caller holds the directory's lock.</summary>
    public static void Recover(string directory) => Run(() =>
    {
        foreach (var aside in Directory.GetFiles(directory).Where(IsAside))
        {
            var path = Path.ChangeExtension(Path.ChangeExtension(aside, null), null);
            if (Path.GetExtension(aside) == ReplacedExtension && !File.Exists(path)) File.Move(aside, path);
            else Discard(aside);
        }
    });

    /// <summary>Returns true for a file that was moved aside, and is no longer part of the directory.</summary>
    private static bool IsAside(string path) => Path.GetExtension(path) is ReplacedExtension or DeletedExtension
        && Guid.TryParseExact(Path.GetExtension(Path.ChangeExtension(path, null)).TrimStart('.'), "N", out _);

    private static string? MoveAsideIfOpen(string path, string extension)
    {
        if (OperatingSystem.IsMacOS() || !IsOpen(path)) return null;
        var aside = $"{path}.{Guid.NewGuid():N}{extension}";
        File.Move(path, aside);
        return aside;
    }

    /// <summary>On Unix, .NET takes an advisory lock for each handle, so an exclusive open fails there as it does on Windows.</summary>
    private static bool IsOpen(string path)
    {
        if (!File.Exists(path)) return false;
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.None).Dispose();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>The file may linger until it is closed. It is renamed first, so that a recovery can never bring it back.</summary>
    private static void Discard(string aside)
    {
        try
        {
            var deleted = Path.ChangeExtension(aside, DeletedExtension);
            if (deleted != aside) File.Move(aside, deleted);
            File.Delete(deleted);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The change has taken effect. The next recovery deletes the file.
        }
    }

    private static void Run(Action steps)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                lock (Steps) steps();
                return;
            }
            catch (Exception refusal) when (attempt < AttemptsMax && IsTransient(refusal))
            {
                Thread.Sleep(RetryInterval);
            }
        }
    }

    private static bool IsTransient(Exception refusal) =>
        OperatingSystem.IsWindows() && refusal is UnauthorizedAccessException or IOException { HResult: SharingViolation };
}
