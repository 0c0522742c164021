using AkkaKv.Storage.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Transfer;

/// <summary>Opens standard input and output, for the subcommands that take <c>-</c> in place of a file.</summary>
internal static class StandardStreams
{
    public const string FileName = "-";

    /// <summary>
    /// Returns a stream whose writes fail if the reader of a blocking pipe has gone. The console's own stream ignores that, but only it can
    /// wait for a non-blocking one.
    /// </summary>
    public static Stream OpenOutput()
    {
        if (OperatingSystem.IsWindows() || IsNonBlocking(descriptor: 1))
            return Console.OpenStandardOutput();
        var stream = Open(descriptor: 1, FileAccess.Write);
        if (!stream.CanSeek)
            return stream;

        // A FileStream would not advance the offset that it shares with the shell.
        stream.Dispose();
        return Console.OpenStandardOutput();
    }

    /// <exception cref="IOException">Standard input is a terminal, or cannot be opened as a file.</exception>
    public static FileStream OpenInput() =>
        OperatingSystem.IsWindows() ? throw new IOException("A backup cannot be read from standard input on Windows. Name its file.")
        : !Console.IsInputRedirected ? throw new IOException("Standard input is a terminal. Redirect it from a backup, or name a file.")
        : IsNonBlocking(descriptor: 0) ? throw new IOException("Standard input is non-blocking. Pipe it through cat, or name a file.")
        : Open(descriptor: 0, FileAccess.Read);

    private static bool IsNonBlocking(int descriptor)
    {
        using var handle = new SafeFileHandle(descriptor, ownsHandle: false);
        var flag = OperatingSystem.IsLinux() ? NativeFile.NonBlocking : NativeFile.MacNonBlocking;
        return (NativeFile.Control(handle, NativeFile.GetStatusFlags) & flag) != 0;
    }

    private static FileStream Open(int descriptor, FileAccess access) =>
        new(new SafeFileHandle(descriptor, ownsHandle: false), access, bufferSize: 0);
}
