namespace AkkaKv.Core.Operations;

/// <summary>
/// The field of a logged command that holds the origin's value size limit. During a <see cref="Operations.Shortage"/>, a script has a code
/// there instead, so that every replica refuses the same commands inside it.
/// </summary>
internal readonly record struct LoggedValueLimit(int Encoded)
{
    /// <summary>Logs store these numbers. No setting allows so low a limit.</summary>
    private enum Code
    {
        OutOfMemory = 0,
        DiskFull = 1,
    }

    /// <summary>The shortage under which the command was submitted; null if the field holds a limit.</summary>
    public Shortage? Shortage => (Code)Encoded switch
    {
        Code.OutOfMemory => Shortage.Memory,
        Code.DiskFull => Shortage.Disk,
        _ => null,
    };

    /// <summary>The limit in bytes; null if the field holds a <see cref="Shortage"/>.</summary>
    public int? Bytes => Shortage is null ? Encoded : null;

    public static LoggedValueLimit During(Shortage shortage, Features features) =>
        new((int)(shortage == Shortage.Disk && features.TellsScriptsOfFullDisks ? Code.DiskFull : Code.OutOfMemory));
}
