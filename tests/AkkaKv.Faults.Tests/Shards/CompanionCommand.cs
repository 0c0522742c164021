using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>An external client program, which works until it receives SIGINT and then reports success with its exit code.</summary>
internal sealed class CompanionCommand(string[] command, IEnumerable<ServerUnderTest> servers) : IDisposable
{
    private readonly Process _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
    {
        Environment = { ["AKKAKV_NODES"] = string.Join(',', servers.Select(static server => server.ClientPort)) },
    })!;

    public async Task FinishAsync()
    {
        if (_process.HasExited)
            Assert.Fail($"{command[0]} exited early, with {_process.ExitCode}.");
        HostSystem.Signal(_process.Id, HostSystem.SigInt);
        await _process.WaitForExitAsync().WaitAsync(ShardJourney.Timeout);
        Assert.True(_process.ExitCode == 0, $"{command[0]} exited with {_process.ExitCode}.");
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }
}
