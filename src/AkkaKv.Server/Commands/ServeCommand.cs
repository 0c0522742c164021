using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Commands;

/// <summary>Runs one server in the foreground.</summary>
internal static class ServeCommand
{
    public static Task<int> RunAsync(string config, int server, string? data, bool discardDamaged)
    {
        var options = SettingsReader.Read(config).For(server, data);
        return ServerRunner.RunAsync(options with { DiscardDamaged = discardDamaged });
    }
}
