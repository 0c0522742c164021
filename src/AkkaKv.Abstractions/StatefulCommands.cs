using System.Collections.Frozen;
using System.Text;

namespace AkkaKv.Hosting;

/// <summary>The commands that change the state of a connection, which other calls would inherit.</summary>
internal static class StatefulCommands
{
    private static readonly FrozenSet<string> Commands = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "auth", "hello", "reset", "quit", "select", "multi", "exec", "discard", "watch", "unwatch",
        "monitor", "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe");

    private static readonly string[] ClientSubcommands = ["REPLY", "TRACKING", "CACHING", "SETNAME", "SETINFO", "NO-EVICT", "NO-TOUCH"];

    /// <exception cref="KeyValueStoreException">The command is one of them.</exception>
    public static void Refuse(string command, ReadOnlyMemory<byte>[] arguments)
    {
        if (Commands.Contains(command))
            throw Refusal(command.ToUpperInvariant());
        if (arguments.Length == 0 || !command.Equals("client", StringComparison.OrdinalIgnoreCase))
            return;
        foreach (var subcommand in ClientSubcommands)
        {
            if (Ascii.EqualsIgnoreCase(arguments[0].Span, subcommand))
                throw Refusal($"CLIENT {subcommand}");
        }
    }

    private static KeyValueStoreException Refusal(string name) =>
        new($"ERR {name} needs a connection of its own; use a batch, a script, or a Redis client on the client port");
}
