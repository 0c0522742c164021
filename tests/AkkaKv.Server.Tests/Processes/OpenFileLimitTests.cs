namespace AkkaKv.Server.Tests.Processes;

public sealed class OpenFileLimitTests : ProcessTestBase
{
    [SkippableFact]
    public async Task Clients_get_the_hard_limit_less_what_the_storage_needs()
    {
        const int HardLimit = 800, Admitted = 400;
        Prerequisite.Require(ChildProcess.Find("prlimit") is null ? "prlimit is not installed." : null);
        var cluster = NewCluster(1);
        cluster[1].Launcher = ["prlimit", $"--nofile=500:{HardLimit}"];
        await cluster.StartAllAsync();
        using var writer = cluster[1].Connect();

        var clients = Enumerable.Range(0, HardLimit).Select(_ => cluster[1].Connect()).ToList();
        try
        {
            // The log needs new segments meanwhile.
            for (var i = 0; i < 50; i++)
                writer.Require("SET", "key", new string('v', 1_000_000));

            Assert.Equal(Admitted, writer.Info("clients", "maxclients"));
            Assert.InRange(writer.Info("clients", "connected_clients"), Admitted - 10, Admitted);
            await cluster[1].Process.WaitForOutputAsync($"The open file limit of {HardLimit} lowers max-clients from 10000 to {Admitted}");
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }
}
