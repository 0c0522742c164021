using System.Runtime.InteropServices;

namespace AkkaKv.Storage;

/// <summary>
/// A file system call failed. On the write path this stops the process (rule R13): after a failed write or fsync the content on disk is
/// unknown, and a retry could falsely report success.
/// </summary>
internal sealed class StorageFailureException : Exception
{
    private const int NoSuchFile = 2;
    private const int IoErrorNumber = 5;
    internal const int NoSpace = 28;
    private const int QuotaExceeded = 122;

    public StorageFailureException()
        : this("operation", "", IoErrorNumber)
    {
    }

    public StorageFailureException(string message)
        : base(message)
    {
        Operation = "operation";
        File = "";
    }

    public StorageFailureException(string message, Exception innerException)
        : base(message, innerException)
    {
        Operation = "operation";
        File = "";
    }

    /// <param name="operation">The system call's name.</param>
    /// <param name="file">The file's path.</param>
    /// <param name="errorNumber">The errno value.</param>
    /// <param name="reason">The error's description, or null to look it up from <paramref name="errorNumber"/>.</param>
    public StorageFailureException(string operation, string file, int errorNumber, string? reason = null)
        : base($"{operation} failed on {file}: {reason ?? Describe(errorNumber)}")
    {
        Operation = operation;
        File = file;
        ErrorNumber = errorNumber;
    }

    public string Operation { get; }

    public string File { get; }

    /// <summary>The errno value, or 0 if there is none.</summary>
    public int ErrorNumber { get; }

    /// <summary>True if the device is full or the quota is exceeded. This is recoverable while a new file is being written.</summary>
    public bool IsDiskFull => ErrorNumber is NoSpace or QuotaExceeded;

    internal bool IsMissing => ErrorNumber == NoSuchFile;

    internal bool IsIoError => ErrorNumber == IoErrorNumber;

    /// <summary>True if a read failed with an I/O error.</summary>
    internal bool IsUnreadable => IsIoError && Operation == "pread";

    /// <summary>
    /// Describes an errno value. ENOSPC is spelled out, because on Windows its number means "the printer is out of paper".
    /// </summary>
    private static string Describe(int errorNumber) => errorNumber == NoSpace
        ? "No space left on device"
        : $"{Marshal.GetPInvokeErrorMessage(errorNumber)} (errno {errorNumber})";
}
