namespace AkkaKv.Compatibility.Tests;

/// <summary>Real servers that may each run a different build, with the settings that the fixtures were recorded with.</summary>
/// <param name="configured">The number of servers that the configuration lists; the others can join. Default: all.</param>
internal sealed class MixedBuildCluster(int size, int? configured = null)
    : ProcessCluster(size, "", new() { Configured = configured, BaseSettings = Settings })
{
    private const string Settings = "max-value-size = 1MiB, log-segment-size = 16MiB, request-timeout = 60s";

    /// <summary>Starts server 1, and connects to it once it is ready.</summary>
    /// <param name="settings">Additional HOCON for the section <c>akkakv</c>.</param>
    public RawClient StartAndConnect(ServerBuild build, string settings = "")
    {
        Configure(settings);
        Start(1, build);
        WaitUntilReady(1);
        return this[1].Connect();
    }

    public void Start(int id, ServerBuild build)
    {
        this[id].Build = build;
        this[id].Start();
    }

    public void WaitUntilReady(int id) => this[id].Process.WaitUntil(() => this[id].Ask("GET ready") is [not '-', ..], "it is ready");

    public void Stop(int id) => Wait.For(() => this[id].StopCleanlyAsync());
}
