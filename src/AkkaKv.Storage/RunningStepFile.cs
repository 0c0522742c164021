using System.Buffers.Text;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// The text file <c>applying</c>, which tells the next process at which <see cref="RunningStep"/> this one was killed. It is only a hint,
/// so it is never synced, and a failure of the disk is ignored.
/// <code>
/// command ENTRY NUMBER CODE   or   index NAME-IN-BASE64
/// </code>
/// </summary>
internal static class RunningStepFile
{
    private const int FileBytesMax = 4096;

    /// <summary>The caller must hold the directory's lock.</summary>
    public static void Write(IFileSystem files, in RunningStep step)
    {
        var line = step.Command is null
            ? $"index {Convert.ToBase64String(step.Index!)}\n"
            : $"command {step.Position.Index.Value} {step.Position.Number} {step.Command.Code}\n";
        IgnoreFailure(() =>
        {
            using var file = files.Create(FileNames.Applying);
            file.Write(0, Encoding.ASCII.GetBytes(line));
        });
    }

    /// <summary>The caller must hold the directory's lock.</summary>
    public static void Delete(IFileSystem files) => IgnoreFailure(() => files.Delete(FileNames.Applying));

    /// <summary>Returns the default if the file is missing or incomplete.</summary>
    public static RunningStep Read(IFileSystem files)
    {
        var (buffer, length) = (new byte[FileBytesMax], 0);
        IgnoreFailure(() =>
        {
            if (!files.List().Contains(FileNames.Applying)) return;
            using var file = files.Open(FileNames.Applying);
            length = file.Read(0, buffer);
        });
        return Encoding.ASCII.GetString(buffer, 0, length).Split(' ', '\n') switch
        {
            ["index", var name, ""] when Base64.IsValid(name) => new() { Index = Convert.FromBase64String(name) },
            ["command", var entry, var number, var code, ""] when Parse(entry) > 0 && Parse(number) is >= 0 and <= int.MaxValue => new()
            {
                Position = new(new LogIndex(Parse(entry)), (int)Parse(number)),
                Command = OperationSet.Supported.Find((ulong)Parse(code)),
            },
            _ => default,
        };
    }

    private static long Parse(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : -1;

    private static void IgnoreFailure(Action access)
    {
        try
        {
            access();
        }
        catch (Exception failure) when (failure is StorageFailureException or StorageRefusedException)
        {
            // The server works without the hint, and its log reports a disk that has failed.
        }
    }
}
