using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Defines the <c>shard</c> subcommands and their options.</summary>
internal static class ShardCommandLine
{
    public static Command Create() => new(
        "shard",
        "Lists, adds, removes and replaces shards, and moves slots while clients keep working. --servers may name a server of any shard. "
        + "Each change can be interrupted and run again.")
    {
        CreateList(), CreateAdd(), CreateRebalance(), CreateRemove(), CreateMove(), CreateCancel(), CreateReplace(),
    };

    private static Command CreateList() => Connect(
        new Command("list", "Shows the shards, their problems, and the moves in progress."), static (shards, _) => shards.ListAsync());

    private static Command CreateAdd()
    {
        var address = Address("Any server of the new store, which must be empty.");
        var command = new Command("add", "Adds a running store as a shard without slots. The first use makes the existing store shard 0.")
        {
            address,
        };
        return Connect(command, async (shards, parsed) => Console.WriteLine(
            $"Shard {await shards.AddAsync(parsed.GetValue(address)!).ConfigureAwait(false)} has joined. "
            + "Run `akkakv shard rebalance` to give it its share of the slots."));
    }

    private static Command CreateReplace()
    {
        var id = Id("The shard that is lost, or has new addresses.");
        var address = Address("Any server of the store, which is empty or has the shard's data.");
        var from = Text("--from", "BACKUP", $"Fill the empty store with the shard's keys from a backup: {BackupArgument.SourceHelp}.");
        var empty = Flag("--empty", "Give up the shard's keys, or with --from those that the backup lacks.");
        var alsoLost = new Option<int[]>("--also-lost")
        {
            Description = "Another shard that is lost too, and will be replaced next. May be repeated.",
            HelpName = "ID",
        };
        var ignoreClock = IgnoreClock();
        var command = new Command("replace", "Puts a store in the place of a shard that is lost, or whose addresses have all changed.")
        {
            id, address, from, empty, alsoLost, ignoreClock,
        };
        return Connect(command, (shards, parsed) => shards.ReplaceAsync(
            parsed.GetValue(id), parsed.GetValue(address)!, parsed.GetValue(from), parsed.GetValue(empty),
            parsed.GetValue(alsoLost) ?? [], parsed.GetValue(ignoreClock)));
    }

    private static Command CreateRebalance() => Connect(
        new Command("rebalance", "Moves slots until all shards have equally many."), static (shards, _) => shards.RebalanceAsync(), new());

    private static Command CreateCancel() => Connect(
        new Command("cancel", "Stops all moves and removals. Slots that have moved stay where they are."),
        static (shards, _) => shards.CancelAsync(), new());

    private static Command CreateRemove()
    {
        var id = Id("The shard to remove. Shard 0 cannot be removed.");
        var command = new Command("remove", "Moves a shard's slots to the others, and removes it.") { id };
        return Connect(command, (shards, parsed) => shards.RemoveAsync(parsed.GetValue(id)), new());
    }

    private static Command CreateMove()
    {
        var slots = new Argument<SlotSet?>("SLOTS")
        {
            Description = "Slots and ranges, such as 0-99,866. CLUSTER KEYSLOT returns the slot of a key.",
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = static parsed => SlotSet.Parse(parsed.Tokens[0].Value) is { IsEmpty: false } set
                ? set
                : Reject<SlotSet>(parsed, "slots", $"example: 0-99,866; the last slot is {HashSlot.Count - 1}"),
        };
        var id = Id("The shard that gets the slots.");
        var command = new Command("move", "Moves the given slots to a shard.") { slots, id };
        return Connect(command, (shards, parsed) => shards.MoveAsync(parsed.GetValue(slots)!, parsed.GetValue(id)), new());
    }

    private static Command Connect(Command command, Func<ShardCommand, ParseResult, Task> run, MoveOptions? moves = null)
    {
        var servers = new ServersOption();
        foreach (var option in moves is null ? [] : (Option[])[moves.Rate, moves.NoWait])
            command.Options.Add(option);
        command.SetAction(async (parsed, cancellation) =>
        {
            var shards = new ShardCommand(servers.Read(parsed), Console.Out, cancellation)
            {
                BytesPerSecond = (moves is null ? null : parsed.GetValue(moves.Rate)) ?? MovePlan.DefaultBytesPerSecond,
                Waits = moves is null || !parsed.GetValue(moves.NoWait),
            };
            await run(shards, parsed).ConfigureAwait(false);
            return ExitCode.Success;
        });
        return servers.AddTo(command);
    }

    private static Argument<ServerAddress?> Address(string description) => new("HOST:CLIENT-PORT")
    {
        Description = $"{description} It is reached with the same login and TLS options.",
        CustomParser = static parsed => ServerAddress.TryParseList(parsed.Tokens[0].Value, out var list) && list is [var only]
            ? only
            : Reject<ServerAddress>(parsed, "address", "example: 10.0.1.1:6379"),
    };

    private static Argument<int> Id(string description) => new("ID")
    {
        Description = description,
        CustomParser = static parsed => int.TryParse(parsed.Tokens[0].Value, out var id) && id is >= 0 and < ShardDirectory.ShardsMax
            ? id
            : Reject<int>(parsed, "shard id", "`akkakv shard list` shows the ids"),
    };

    private static T? Reject<T>(ArgumentResult parsed, string name, string hint)
    {
        parsed.AddError($"Invalid {name} '{parsed.Tokens[0].Value}' ({hint})");
        return default;
    }

    /// <summary>The options of the subcommands that move slots.</summary>
    private sealed class MoveOptions
    {
        public Option<long?> Rate { get; } = new("--rate")
        {
            Description = "The bytes that each shard sends per second, such as 64mb. It also applies to moves in progress. "
                + $"Default: {TextFormat.Bytes(MovePlan.DefaultBytesPerSecond)}.",
            HelpName = "SIZE",
            CustomParser = static parsed =>
                SettingFormats.ParseSize(parsed.Tokens[0].Value, out _) is >= MovePlan.BytesPerSecondMin and <= int.MaxValue and var rate
                    ? rate
                    : Reject<long?>(parsed, "--rate", $"example: 64mb; from {MovePlan.BytesPerSecondMin / 1024}kb to below 2gb"),
        };

        public Option<bool> NoWait { get; } = new("--no-wait") { Description = "Exit once shard 0 has accepted the change." };
    }
}
