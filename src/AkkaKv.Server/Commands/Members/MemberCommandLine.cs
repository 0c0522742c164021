using System.CommandLine;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands.Members;

/// <summary>Defines the <c>member</c> subcommands and their options.</summary>
internal static class MemberCommandLine
{
    public static Command Create() => new(
        "member",
        "Lists, adds, removes and replaces servers while the store serves. Each change can be interrupted and run again. In a "
        + "deployment, it acts on the shard of --servers.")
    {
        CreateList(), CreateAdd(), CreateRemove(), CreateReplace(),
    };

    private static Command CreateList() =>
        Connect(new Command("list", "Shows the servers, and a change in progress."), null, static (members, _) => members.ListAsync());

    private static Command CreateAdd()
    {
        var (id, address) = (Id("ID", "The id of the server."), new AddressOptions());
        var readReplica = Flag("--read-replica", "The server serves clients, but does not vote.");
        var command = address.AddTo(new Command("add", "Adds a server. For a member, which needs no address, it changes the role.") { id });
        command.Options.Add(readReplica);
        return Connect(command, NoWait(), (members, parsed) => members.AddAsync(
            parsed.GetValue(id), address.IsGiven(parsed) ? address.Read(parsed, parsed.GetValue(id)) : null, parsed.GetValue(readReplica)));
    }

    private static Command CreateRemove()
    {
        var id = Id("ID", "The id of the server.");
        var command = new Command("remove", "Removes a server, which then shuts down. It may be dead.") { id };
        return Connect(command, NoWait(), (members, parsed) => members.RemoveAsync(parsed.GetValue(id)));
    }

    private static Command CreateReplace()
    {
        var (old, address) = (Id("OLD", "The id of the server to remove, which may be dead."), new AddressOptions());
        var id = Id("NEW", "The id of the server to add. If it equals OLD, only that server's address changes.");
        var command = address.AddTo(new Command("replace", "Replaces a server by a new one in the same role, or moves it.") { old, id });
        return Connect(
            command, NoWait(), (members, parsed) => members.ReplaceAsync(parsed.GetValue(old), address.Read(parsed, parsed.GetValue(id))));
    }

    private static Command Connect(Command command, Option<bool>? noWait, Func<MemberCommand, ParseResult, Task> run)
    {
        var servers = new ServersOption();
        if (noWait is not null)
            command.Options.Add(noWait);
        command.SetAction(async (parsed, _) =>
        {
            using var channel = new RemoteMemberChannel(servers.Read(parsed));
            var members = new MemberCommand(channel, waits: noWait is null || !parsed.GetValue(noWait), Console.Out);
            await run(members, parsed).ConfigureAwait(false);
            return ExitCode.Success;
        });
        return servers.AddTo(command);
    }

    private static Option<bool> NoWait() => new("--no-wait") { Description = "Exit once the cluster has accepted the change." };

    private static Argument<int> Id(string name, string description)
    {
        var id = new Argument<int>(name) { Description = description };
        id.Validators.Add(parsed =>
        {
            if (parsed.Tokens is [var token] && !(byte.TryParse(token.Value, out var value) && value > 0))
                parsed.AddError($"{name} must be a server id between 1 and {byte.MaxValue}, not '{token.Value}'");
        });
        return id;
    }
}
