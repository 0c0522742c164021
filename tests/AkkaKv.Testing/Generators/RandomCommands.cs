using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;

namespace AkkaKv.Testing;

/// <summary>
/// Generates valid commands from the whole command table: those of the differential test, often with extreme numbers, and those that change
/// users, functions, scripts, settings and the time of the last backup. An episode repeats a few commands of one data type with one
/// extreme number, so that commands build on each other's results and counters overflow.
/// </summary>
/// <param name="onlyGroup">One of <see cref="GroupNames"/>; null for all.</param>
internal sealed class RandomCommands(Random random, string? onlyGroup = null)
{
    /// <summary>Keeps commands such as SETBIT from building values that are slow to compare.</summary>
    private const int ValueBytesMax = 128 * 1024;

    /// <summary>The default of the last one is among the <see cref="Extremes"/>.</summary>
    private static readonly string[] Settings = ["hash-max-listpack-entries", "list-max-listpack-size", "list-compress-depth"];

    private static readonly string[] Extremes =
    [
        "0", "1", "-1", "2147483647", "4294967296", "281474976710655", "9223372036854775806", "9223372036854775807",
        "9223372036854775807", "9223372036854775807", "-9223372036854775808",
    ];

    private static readonly string[] Patterns = ["*", "*", "*", "a", "app:*", "", "a)", "(", "a\nuser", "\t", "voil\u00C3\u00A0", "on"];
    private static readonly string[] CommandRules =
        ["+@all", "-@all", "+get", "-@write", "+@read,all", "+config|get", "+select|0)", "+select|\n", "allcommands"];

    private static readonly string[] UserRules =
        ["on", "off", "nopass", "resetpass", "reset", "clearselectors", "#" + User.HashOf("a"u8), "#" + User.HashOf("b"u8)];

    public static readonly List<CommandGroup> Groups = ReadGroups();

    private readonly Queue<string[]> _setup = [];
    private ArgumentTemplate[] _templates = [];
    private string _extreme = "";
    private int _extremeOneIn;
    private int _left;

    /// <summary>The groups of data commands, about one for each type.</summary>
    public static IEnumerable<string> GroupNames => Groups.Select(static group => group.Name);

    /// <summary>Returns the next command that the current rules accept, as Latin-1 arguments.</summary>
    /// <param name="level">Leaves out the commands that later feature levels have added.</param>
    public string[] Next(int level = FeatureLevel.Current)
    {
        while (true)
        {
            var command = Draw();
            if (Find(command) is { } operation && operation.Level <= level && operation.Validate(
                ArgumentsOf(command), Limits.KeyBytesMax, Limits.ValueBytesMax, Features.Current) is null)
            {
                return command;
            }
        }
    }

    public static Operation? Find(string[] command) => OperationTable.Find(ArgumentsOf(command));

    public static void Write(OperationWriter writer, string[] command, int database) =>
        writer.Write(Find(command)!, ArgumentsOf(command), ValueBytesMax, database);

    public static Resp.RequestArguments ArgumentsOf(string[] command) =>
        new Resp.OwnedRequest(command[0], [.. command.Skip(1).Select(static text => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(text))])
            .Arguments;

    private static List<CommandGroup> ReadGroups()
    {
        Values.Dumps.Add("\0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_(");
        var groups = CommandGroup.ReadAll();
        groups[0].Commands.AddRange([new("PUT <str> <value>"), new("DELIFEQ <str> <value>")]);
        return groups;
    }

    private string[] Draw()
    {
        if (_left-- == 0) BeginEpisode();
        if (_setup.TryDequeue(out var setup)) return setup;
        if (random.Next(5) == 0) return DrawDefinition();
        string[] command = [.. random.Pick(_templates).Generate(random)];
        for (var i = 1; i < command.Length; i++)
        {
            if (long.TryParse(command[i], out _) && random.Next(_extremeOneIn) == 0) command[i] = _extreme;
        }

        // A read of the whole store enters the log only inside a script or a transaction.
        var isInScript = random.Next(10) == 0 || (Find(command) is { Keys.IsWholeStore: true } found && found.Is(CommandFlags.ReadOnly));
        return isInScript ? ["EVAL", "return redis.pcall(unpack(ARGV))", "0", .. command] : command;
    }

    private void BeginEpisode()
    {
        var group = Groups.Find(group => group.Name == onlyGroup) ?? random.Pick(Groups);
        group.Setup.ForEach(template => _setup.Enqueue([.. template.Generate(random)]));
        _templates = [.. group.Commands.OrderBy(_ => random.Next()).Take(random.Next(3, 13))];
        (_extreme, _extremeOneIn, _left) = (random.Pick(Extremes), random.Pick([2, 2, 20]), random.Next(20, 100));
    }

    private string[] DrawDefinition()
    {
        var (name, script) = (random.Pick(["app", "on", "user", "(", "#", "\u00C3\u00A0", "default"]), $"return {random.Next(6)}");
        var id = Core.Operations.Scripts.ScriptId.Of(Encoding.ASCII.GetBytes(script)).ToString();
        return random.Next(24) switch
        {
            < 10 => ["ACL", "SETUSER", "", random.Next(2) == 0 ? "app" : name, .. Repeat(DrawUserRule)],
            10 => ["ACL", "DELUSER", "", name],
            11 => random.Next(4) == 0 ? ["ACL", "LOAD", $"user {name} {string.Join(' ', Repeat(DrawUserRule))}"] : ["EVALSHA", id, "0"],
            < 15 => ["FUNCTION", "LOAD", "REPLACE", DrawLibrary()],
            15 => ["FUNCTION", "DELETE", $"lib{random.Next(3)}"],
            16 => ["FUNCTION", "RESTORE", DumpOf(DrawLibrary()), random.Pick(["APPEND", "REPLACE", "FLUSH"])],
            17 => ["FCALL", $"f{random.Next(8)}", "0"],
            18 => [script.EndsWith('0') ? "CACHEDSCRIPTLOAD" : "SCRIPT", "LOAD", script],
            19 => ["EVAL", script, "0"],
            20 => ["SCRIPT", "LIMIT", random.Pick(["SHORT", "LONG"])],
            21 => [random.Pick(["SCRIPT", "FUNCTION"]), "FLUSH"],
            22 => ["BACKUP", "RECORD", random.Pick([$"{random.Next()}", $"{long.MaxValue}"])],
            _ => ["CONFIG", "SET", random.Pick(Settings), random.Pick(Extremes)],
        };
    }

    private string DrawUserRule() => random.Next(6) switch
    {
        0 => random.Pick(UserRules),
        1 => $"({string.Join(' ', Repeat(DrawSelectorRule))})",
        _ => DrawSelectorRule(),
    };

    private string DrawSelectorRule() => random.Next(8) switch
    {
        0 => random.Pick(["resetkeys", "resetchannels"]),
        1 or 2 => random.Pick(CommandRules),
        _ => random.Pick(["~", "%R~", "%W~", "%RW~", "&"]) + random.Pick(Patterns),
    };

    /// <summary>The libraries compete for function names.</summary>
    private string DrawLibrary() =>
        $"#!lua name=lib{random.Next(3)}\nredis.register_function('f{random.Next(8)}', function() return {random.Next(9)} end)";

    private static string DumpOf(string library)
    {
        var dump = new DumpWriter();
        dump.WriteType(DumpType.Library);
        dump.WriteString(Encoding.ASCII.GetBytes(library));
        return Encoding.Latin1.GetString(dump.Complete(RdbVersion.Libraries));
    }

    private IEnumerable<string> Repeat(Func<string> draw) => [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => draw())];
}
