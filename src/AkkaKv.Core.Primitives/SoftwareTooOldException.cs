namespace AkkaKv.Core;

/// <summary>
/// The data has a feature level that only a newer version supports (rule R22). Nothing is damaged. The host ends the process, and the
/// server must be started with a version that supports the level.
/// </summary>
internal sealed class SoftwareTooOldException : Exception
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
    /// <param name="supported">The highest level that this build supports.</param>
    public SoftwareTooOldException(int needed, int supported)
        : this($"The data of this cluster has feature level {needed}, but this version supports only up to level "
            + $"{supported}. Nothing is damaged: start this server with the same version as the other servers")
    {
    }
}
