namespace AkkaKv.Hosting;

/// <summary>What a store knows about the application that uses it. An <see cref="ICommandExecutor"/> may implement it for locks.</summary>
internal interface IStoreHost
{
    /// <summary>Cancelled when the application begins to stop, which ends the waits that have no other bound.</summary>
    CancellationToken Stopping { get; }

    /// <summary>Reports a failure that no caller can receive.</summary>
    void LogError(Exception failure, string message);
}
