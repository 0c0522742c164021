namespace AkkaKv.Transfer;

/// <summary>A transfer failed before its commit took effect. The message includes <see cref="StagingClient.Unchanged"/>.</summary>
internal sealed class StoreUnchangedException(string message, Exception? cause = null) : IOException(message, cause);
