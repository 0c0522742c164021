using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ServerCommandLineTests
{
    [Theory]
    [InlineData("--config")]
    [InlineData("--config", "a.conf")]
    [InlineData("--server", "1")]
    [InlineData("--config", "a.conf", "--server")]
    [InlineData("--config", "a.conf", "--server", "one")]
    [InlineData("--config", "a.conf", "--server", "1", "--server", "2")]
    [InlineData("serve", "--config", "a.conf", "--server", "1", "--colour")]
    [InlineData("serve", "--config", "a.conf", "--server", "1", "cluster")]
    [InlineData("cluster", "--server", "1")]
    [InlineData("cluster", "--discard-damaged")]
    [InlineData("cluster", "--data")]
    [InlineData("backup")]
    [InlineData("status", "--servers", "here")]
    public async Task Invalid_arguments_exit_with_2(params string[] args) =>
        Assert.Equal(ExitCode.BadConfiguration, await ServerCommandLine.RunAsync(args));

    [Theory]
    [InlineData("--help")]
    [InlineData("help", "backup")]
    [InlineData("cluster", "--help")]
    public async Task Help_succeeds_in_every_form(params string[] args) =>
        Assert.Equal(ExitCode.Success, await ServerCommandLine.RunAsync(args));
}
