namespace AkkaKv.Core;

/// <summary>
/// The data may hold what only newer software understands (rule R22). Nothing is damaged: the host ends the process, and the server starts
/// again with the version that it had, or a later one.
/// </summary>
public sealed class SoftwareTooOldException : Exception
{
    public SoftwareTooOldException()
    {
    }

    public SoftwareTooOldException(string message)
        : base(message)
    {
    }

    public SoftwareTooOldException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <param name="needed">The feature level of the data.</param>
    /// <param name="supported">That of the software.</param>
    public SoftwareTooOldException(int needed, int supported)
        : this($"This version of the software is too old for the data of this cluster, which has feature level {needed}: it knows only "
            + $"{supported}. Nothing is damaged: start the server with the version that the others have")
    {
    }
}
