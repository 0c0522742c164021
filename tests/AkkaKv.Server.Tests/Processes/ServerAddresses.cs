using System.Globalization;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Names a real server to the subcommands and clients of the product.</summary>
internal static class ServerAddresses
{
    public static ServerAddress ToAddress(this ServerUnderTest server) => new(server.Host, server.ClientPort);

    /// <summary>Returns the store's time in Unix milliseconds.</summary>
    public static long ReadTime(this ServerUnderTest server)
    {
        using var client = server.Connect();
        var parts = client.Require("TIME").Items.Select(static part => long.Parse(part.Text, CultureInfo.InvariantCulture)).ToList();
        return (parts[0] * 1000) + (parts[1] / 1000);
    }

    /// <summary>Connects with the client of the console.</summary>
    public static FailoverConnection ConnectConsole(this ServerUnderTest server) => new FailoverConnection([server.ToAddress()]);
}
