using AkkaKv.Hosting;
using AkkaKv.Server.S3;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>Interprets what a command line names as a backup: a file, an S3 object, a series of either, or a standard stream.</summary>
internal static class BackupArgument
{
    /// <summary>Completes the description of an argument that is read.</summary>
    public const string SourceHelp = "a file or s3://BUCKET/KEY; with a trailing slash, the newest data of a series";

    /// <exception cref="ConfigurationProblemException">The address, or a setting for S3, is invalid.</exception>
    /// <exception cref="IOException">A directory is named like a file.</exception>
    public static BackupLocation Parse(string text)
    {
        if (S3Address.HasScheme(text))
            return InS3(S3Address.Parse(text));
        if (text.Length == 0)
            throw new ConfigurationProblemException("The name of the backup is empty. Name a file, or s3://BUCKET/KEY.");
        var local = BackupLocation.Local(text);
        return local is { IsSeries: false, IsStandardStream: false } && Directory.Exists(text)
            ? throw new IOException($"{text} is a directory. Name a file in it, or add a slash for the series of backups there.")
            : local;
    }

    /// <inheritdoc cref="ArchiveRecovery.Resolve"/>
    public static BackupLocation FindSource(string text, TextWriter output, string? until = null) =>
        ArchiveRecovery.Resolve(Parse(text), until, output);

    /// <summary>Returns the backup that the text names, or the newest of its series, without the archived log.</summary>
    /// <exception cref="IOException">The series cannot be listed, or has no newest backup.</exception>
    public static BackupLocation FindNewest(string text, TextWriter output)
    {
        if (Parse(text) is var location && !location.IsSeries)
            return location;
        var newest = new BackupSeries(location).FindNewest(DateTimeOffset.UtcNow);
        output.WriteLine($"The newest backup is {newest}.");
        return newest;
    }

    /// <summary>A method of its own, so that the SDK is loaded only if it is used.</summary>
    private static BackupLocation InS3(S3Address address) => new(new S3BackupStorage(S3Connection.FromEnvironment()), address.ToString());
}
