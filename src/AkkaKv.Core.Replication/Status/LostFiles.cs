namespace AkkaKv.Core;

/// <summary>Files have left the data directory of a running server. It acknowledges nothing until they are back.</summary>
/// <param name="Cause">What has happened, as a clause that follows the server's name.</param>
/// <param name="Remedy">What the operator must do, in full sentences; null while the server is writing the files again.</param>
internal sealed record LostFiles(string Cause, string? Remedy = null)
{
    private const string Backup = "Before any restart, take a backup, unless a majority of the servers have their files.";

    public bool NeedsOperator => Remedy is not null;

    /// <summary>True if the files cannot come back, because their content is gone.</summary>
    public bool IsFinal { get; init; }

    public string Advice => Remedy is null ? "Do not restart it. It is writing them again, and then continues."
        : IsFinal ? $"{Backup} {Remedy}"
        : $"{Remedy} It then continues by itself. {Backup}";
}
