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
    [InlineData("serve", "--config", "a.conf", "--deployment", "127.0.0.1:1")]
    [InlineData("cluster", "--server", "1")]
    [InlineData("cluster", "--discard-damaged")]
    [InlineData("cluster", "--data")]
    [InlineData("cluster", "--shards", "0")]
    [InlineData("cluster", "--shards", "11")]
    [InlineData("shard")]
    [InlineData("shard", "add", "kv4", "--servers", "127.0.0.1:1")]
    [InlineData("shard", "remove", "one", "--servers", "127.0.0.1:1")]
    [InlineData("shard", "move", "0-16384", "1", "--servers", "127.0.0.1:1")]
    [InlineData("shard", "rebalance", "--rate", "1kb", "--servers", "127.0.0.1:1")]
    [InlineData("backup")]
    [InlineData("backup", "", "--servers", "127.0.0.1:1")]
    [InlineData("backup", "file", "--keep", "1", "--servers", "127.0.0.1:1")]
    [InlineData("backup", "series/", "--keep", "0", "--servers", "127.0.0.1:1")]
    [InlineData("backup", "series/", "--allow-partial", "--servers", "127.0.0.1:1")]
    [InlineData("backup", "series/", "--data", "data", "--servers", "127.0.0.1:1")]
    [InlineData("member")]
    [InlineData("member", "remove", "256", "--servers", "127.0.0.1:1")]
    [InlineData("member", "add", "4", "--host", "kv4", "--client-port", "6379", "--servers", "127.0.0.1:1")]
    [InlineData("member", "replace", "1", "4", "--host", "a b", "--cluster-port", "1", "--client-port", "2", "--servers", "127.0.0.1:1")]
    [InlineData("status", "--servers", "here")]
    public async Task Invalid_arguments_exit_with_2(params string[] args) =>
        Assert.Equal(ExitCode.BadConfiguration, await ServerCommandLine.RunAsync(SubcommandArguments.Arrange(args)!));

    [Theory]
    [InlineData("--help")]
    [InlineData("help", "backup")]
    [InlineData("cluster", "--help")]
    public async Task Help_succeeds_in_every_form(params string[] args) =>
        Assert.Equal(ExitCode.Success, await ServerCommandLine.RunAsync(SubcommandArguments.Arrange(args)!));

    [Theory]
    [InlineData("--servers a:1 status", "status --servers a:1")]
    [InlineData("--tls -a status --servers=a:1 backup file", "backup --tls -a status --servers=a:1 file")]
    [InlineData("-h ::1 -a -p -p 2 doctor", "doctor -a -p --servers ::1:2")]
    [InlineData("-p 2 restart -- ssh {host}", "restart --servers 127.0.0.1:2 -- ssh {host}")]
    [InlineData("-s a:1 restore file --force", "restore -s a:1 file --force")]
    [InlineData("--config a.conf cluster", "cluster --config a.conf")]
    [InlineData("--data status --config a.conf", "serve --data status --config a.conf")]
    [InlineData("--config=a.conf", "serve --config=a.conf")]
    [InlineData("-s a:1 restore key 0 payload", null)]
    [InlineData("-p 2 member remove 3", "member remove --servers 127.0.0.1:2 3")]
    [InlineData("-p 2 member roster", null)]
    [InlineData("-p 2 shard move 0-9 1", "shard move --servers 127.0.0.1:2 0-9 1")]
    [InlineData("-p 2 shard state", null)]
    [InlineData("-x restore key", null)]
    [InlineData("-p 1 cluster info", null)]
    [InlineData("-p 1 GET status", null)]
    [InlineData("-a status PING", null)]
    [InlineData("-h", null)]
    public void Options_may_precede_a_subcommand_without_hiding_a_server_command(string typed, string? arranged) =>
        Assert.Equal(arranged?.Split(' '), SubcommandArguments.Arrange(typed.Split(' ')));
}
