namespace AkkaKv.Client.Tests;

internal static class TestClient
{
    /// <summary>Returns a client whose calls survive the pauses of a loaded machine, unless the test gives a timeout.</summary>
    public static KeyValueClient Of(string connectionString, TimeSpan? timeout = null) =>
        new(new KeyValueClientOptions { ConnectionString = connectionString, OperationTimeout = timeout ?? Wait.Timeout });
}
