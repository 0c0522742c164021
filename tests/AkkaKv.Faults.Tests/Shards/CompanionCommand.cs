namespace AkkaKv.Faults.Tests.Shards;

/// <summary>An external client program, which works until it receives SIGINT and then reports success with its exit code.</summary>
internal sealed class CompanionCommand(string[] command, IEnumerable<ServerUnderTest> servers) : IDisposable
{
    private readonly ChildProcess _process = new(
        command, new() { ["AKKAKV_NODES"] = string.Join(',', servers.Select(static server => server.ClientPort)) }, Console.WriteLine);

    public async Task FinishAsync()
    {
        _process.Interrupt();
        Assert.True(await _process.ExitCodeAsync(ShardJourney.Timeout) == 0, $"{command[0]} exited with {_process.ExitCode}.");
    }

    public void Dispose() => _process.Dispose();
}
