namespace AkkaKv.Cli;

/// <summary>Waits for servers that have not answered within the short timeouts of a first attempt, and may only be busy.</summary>
internal static class BusyServers
{
    /// <summary>
    /// Connects to all servers at once, so that dead ones do not add up, and waits for <see cref="ServerAddress.ConnectTimeout"/>.
    /// </summary>
    /// <returns>The first server that answers; null if none does.</returns>
    public static ServerAddress? AwaitFirst(IEnumerable<ServerAddress> servers)
    {
        var attempts = servers.Where(static server => server.ConnectTimeout > FailoverConnection.ShortConnectTimeout)
            .Select(static server => Task.Factory.StartNew(
                () => Answers(server) ? server : null, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))
            .ToList();
        while (attempts.Count > 0)
        {
            var index = Task.WaitAny([.. attempts]);
            if (attempts[index].GetAwaiter().GetResult() is { } server)
                return server;
            attempts.RemoveAt(index);
        }

        return null;
    }

    private static bool Answers(ServerAddress server)
    {
        try
        {
            using var connection = Terminal.Connect([server]);
            connection.EnsureConnected();
            return true;
        }
        catch (ServerLostException)
        {
            return false;
        }
    }
}
