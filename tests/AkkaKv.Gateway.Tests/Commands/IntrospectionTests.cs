using AkkaKv.Gateway.Commands.Introspection;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests what COMMAND reports about keys, subcommands and arguments.</summary>
public sealed class IntrospectionTests : ClientTestBase
{
    /// <summary>The expected replies are those of Redis 8.8.</summary>
    [Fact]
    public void Keys_are_reported_with_their_flags() => Client.Run(
        "COMMAND GETKEYSANDFLAGS GET k => [[k, [RO, access]]]",
        "COMMAND GETKEYSANDFLAGS OBJECT ENCODING k => [[k, [RO]]]",
        "COMMAND GETKEYSANDFLAGS SET k v => [[k, [OW, update]]]",
        "COMMAND GETKEYSANDFLAGS SET k v GET => [[k, [RW, access, update]]]",
        "COMMAND GETKEYSANDFLAGS MSETNX a 1 b 2 => [[a, [OW, insert]], [b, [OW, insert]]]",
        "COMMAND GETKEYSANDFLAGS DEL k => [[k, [RM, delete]]]",
        "COMMAND GETKEYSANDFLAGS BITFIELD k GET u8 0 => [[k, [RO, access]]]",
        "COMMAND GETKEYSANDFLAGS LMOVE a b LEFT RIGHT => [[a, [RW, access, delete]], [b, [RW, insert]]]",
        "COMMAND GETKEYSANDFLAGS RENAME a b => [[a, [RW, access, delete]], [b, [OW, update]]]",
        "COMMAND GETKEYSANDFLAGS PFMERGE a b => [[a, [RW, access, insert]], [b, [RO, access]]]",
        "COMMAND GETKEYSANDFLAGS SORT a STORE b => [[a, [RO, access]], [b, [OW, update]]]",
        "COMMAND GETKEYSANDFLAGS ZUNIONSTORE a 1 b => [[a, [OW, update]], [b, [RO, access]]]",
        "COMMAND GETKEYSANDFLAGS EVAL x 1 k => [[k, [RW, access, update]]]",
        "COMMAND GETKEYSANDFLAGS EVAL x 0 => []",
        "COMMAND GETKEYSANDFLAGS PING => -ERR The command has no key arguments",
        "COMMAND GETKEYSANDFLAGS => -ERR wrong number of arguments for 'command|getkeysandflags' command");

    [Fact]
    public void Subcommands_that_their_parent_dispatches_are_listed_and_described() => Client.Run(
        "COMMAND LIST FILTERBY PATTERN object|* => [object|encoding, object|freq, object|idletime, object|refcount, object|help]",
        "COMMAND LIST FILTERBY PATTERN cl*help => [cluster|help, client|help]",
        "COMMAND INFO PUBSUB|NUMPAT => [[pubsub|numpat, 2, [pubsub, loading, stale], 0, 0, 0, [@pubsub, @slow], [], [], []]]",
        "COMMAND DOCS command|count => [command|count, [summary, Counts the commands., since, 1.0.0, group, server]]");

    [Fact]
    public void Every_listed_name_has_info_and_docs()
    {
        var names = Client.Request("COMMAND", "LIST").Items.Select(static name => name.Text).ToArray();
        Assert.Equal(names, Client.Request(["COMMAND", "INFO", .. names]).Items.Select(static info => info.Items[0].Text));
        Assert.Equal(names, Client.Request(["COMMAND", "DOCS", .. names]).Items.Chunk(2).Select(static pair => pair[0].Text));
    }

    [Fact]
    public void Docs_have_structured_arguments() => Assert.Equal(
        "[[name, key, type, key, display_text, key], "
            + "[name, async-or-sync, type, oneof, flags, [optional], arguments, ["
            + "[name, async, type, pure-token, display_text, async, token, ASYNC], "
            + "[name, sync, type, pure-token, display_text, sync, token, SYNC]]]]",
        $"[{FirstArgumentOf("get")}, {FirstArgumentOf("flushall")}]");

    [Theory]
    [InlineData("key [key ...] timeout", "key:key+ timeout:string")]
    [InlineData("score member [score member ...]", "block(score:double member:string)+")]
    [InlineData("[NX|IFEQ value|IFNE value]", "oneof(NX IFEQ=value:string IFNE=value:string)?")]
    [InlineData("[AGGREGATE SUM|MIN]", "AGGREGATE=oneof(SUM MIN)?")]
    [InlineData("[MAXLEN|MINID [=|~] threshold]", "block(oneof(MAXLEN MINID) oneof(= ~)? threshold:string)?")]
    [InlineData("[WEIGHTS weight [weight ...]]", "WEIGHTS=weight:double+?")]
    [InlineData("[GET pattern [GET pattern ...]]", "GET=pattern:pattern++?")]
    [InlineData("[count [WITHVALUES]] *|id", "block(count:integer WITHVALUES?)? oneof(* id:string)")]
    public void Syntax_is_parsed_into_a_tree(string syntax, string expected) => Assert.Equal(expected, Show(SyntaxParser.Parse(syntax)));

    /// <summary>The arity is derived from the syntax independently of the parser.</summary>
    [Fact]
    public void Required_arguments_of_every_command_match_its_arity() => Assert.All(CommandCatalog.All, static command =>
        Assert.Equal(Math.Abs(command.Arity) - (command.Parent is null ? 1 : 2), SyntaxParser.Parse(command.Syntax).Sum(CountRequired)));

    private static int CountRequired(SyntaxArgument argument) => argument.IsOptional ? 0
        : (argument.Token is null ? 0 : 1) + argument.Type switch
        {
            SyntaxArgument.PureToken => 0,
            SyntaxArgument.OneOf => argument.Children.Min(CountRequired),
            SyntaxArgument.Block => argument.Children.Sum(CountRequired),
            _ => 1,
        };

    private static string Show(IEnumerable<SyntaxArgument> arguments) => string.Join(' ', arguments.Select(static argument =>
        (argument.Type == SyntaxArgument.PureToken ? argument.Token
            : (argument.Token is null ? "" : argument.Token + "=")
                + (argument.Children.IsEmpty ? $"{argument.Name}:{argument.Type}" : $"{argument.Type}({Show(argument.Children)})"))
        + (argument.IsMultiple ? "+" : "") + (argument.RepeatsToken ? "+" : "") + (argument.IsOptional ? "?" : "")));

    private string FirstArgumentOf(string command) => Client.Request("COMMAND", "DOCS", command).Items[1].Items[7].Items[0].ToString();
}
