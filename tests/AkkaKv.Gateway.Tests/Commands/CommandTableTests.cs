using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests the command table. <c>.ci/differential</c> compares it with that of Redis.</summary>
public sealed class CommandTableTests
{
    [Theory]
    [InlineData("GET key", 2)]
    [InlineData("TIME", 1)]
    [InlineData("SET key value [NX|XX] [EX seconds]", -3)]
    [InlineData("AUTH [username] password", -2)]
    [InlineData("HELLO [protover [AUTH username password] [SETNAME clientname]]", -1)]
    public void Arity_is_derived_from_the_syntax_line(string line, int arity) =>
        Assert.Equal(arity, new LocalCommand("", line, "", CommandFlags.None, static (_, _) => { }).Arity);

    [Fact]
    public void Every_command_has_a_summary() =>
        Assert.All(CommandTable.AllWithSubcommands, command => Assert.NotEmpty(command.Summary));
}
