using System.Collections.Frozen;
using System.Collections.Immutable;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>Writes the reply of COMMAND DOCS.</summary>
internal static class CommandDocs
{
    private static readonly FrozenDictionary<CommandSpec, ImmutableArray<SyntaxArgument>> Arguments =
        CommandCatalog.All.ToFrozenDictionary(static command => command, static command => SyntaxParser.Parse(command.Syntax));

    public static void Write(ReplyWriter replies, IReadOnlyCollection<CommandSpec> commands)
    {
        replies.Map(commands.Count);
        foreach (var command in commands) Write(replies, command);
    }

    private static void Write(ReplyWriter replies, CommandSpec command)
    {
        var arguments = Arguments[command];
        var subcommands = CommandCatalog.SubcommandsOf(command);
        replies.Bulk(command.Name);
        replies.Map(3 + (arguments.IsEmpty ? 0 : 1) + (subcommands.IsEmpty ? 0 : 1));
        replies.Field("summary", command.Summary);
        replies.Field("since", "1.0.0");
        replies.Field("group", command.Group);
        WriteArguments(replies, arguments);
        if (subcommands.IsEmpty) return;
        replies.Bulk("subcommands"u8);
        Write(replies, subcommands);
    }

    private static void WriteArguments(ReplyWriter replies, ImmutableArray<SyntaxArgument> arguments)
    {
        if (arguments.IsEmpty) return;
        replies.Bulk("arguments"u8);
        replies.Array(arguments.Length);
        foreach (var argument in arguments)
        {
            var flags = (argument.IsOptional ? 1 : 0) + (argument.IsMultiple ? 1 : 0) + (argument.RepeatsToken ? 1 : 0);
            replies.Map(3 + (argument.Token is null ? 0 : 1) + (flags == 0 ? 0 : 1));
            replies.Field("name", argument.Name);
            replies.Field("type", argument.Type);
            if (argument.Children.IsEmpty) replies.Field("display_text", argument.Name);
            if (argument.Token is { } token) replies.Field("token", token);
            if (flags > 0)
            {
                replies.Bulk("flags"u8);
                replies.Set(flags);
                if (argument.IsOptional) replies.SimpleString("optional"u8);
                if (argument.IsMultiple) replies.SimpleString("multiple"u8);
                if (argument.RepeatsToken) replies.SimpleString("multiple_token"u8);
            }

            WriteArguments(replies, argument.Children);
        }
    }
}
