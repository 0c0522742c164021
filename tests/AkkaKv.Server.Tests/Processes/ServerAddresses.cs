using AkkaKv.RespClient;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Names a real server to the subcommands and clients of the product.</summary>
internal static class ServerAddresses
{
    public static ServerAddress ToAddress(this ServerUnderTest server) => new(server.Host, server.ClientPort);

    /// <summary>Connects with the client of the console.</summary>
    public static FailoverConnection ConnectConsole(this ServerUnderTest server) => new FailoverConnection([server.ToAddress()]);
}
