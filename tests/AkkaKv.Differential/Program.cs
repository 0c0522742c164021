using System.CommandLine;
using System.ComponentModel;
using System.Net.Sockets;
using AkkaKv.Differential;

var generator = new Generator();
var firstSeed = new Option<int>("--seed") { Description = "Seed of the first episode.", DefaultValueFactory = _ => 1 };
var episodes = new Option<int>("--episodes") { Description = "Number of consecutive seeds to run.", DefaultValueFactory = _ => 2000 };
var group = new Option<string>("--group") { Description = "Skips the episodes of other command groups." };
var port = new Option<int>("--port") { Description = "First of five free loopback ports.", DefaultValueFactory = _ => 24_310 };
var verbose = new Option<bool>("--verbose") { Description = "Prints every command." };
var cold = new Option<bool>("--cold") { Description = "Keeps all values only on disk. Set TMPDIR to a tmpfs." };
var redisPath = new Option<string>("--redis")
{
    Description = "The redis-server executable, version 8.8.",
    DefaultValueFactory = _ => Environment.GetEnvironmentVariable("REDIS_SERVER") ?? "redis-server",
};
var valkeyPath = new Option<string?>("--valkey")
{
    Description = "The valkey-server executable, version 9.1. Only its list of commands is compared.",
    DefaultValueFactory = _ => Environment.GetEnvironmentVariable("VALKEY_SERVER"),
};
var rewrite = new Option<bool>("--record") { Description = "Rewrites the names of commands in docs/reference/unsupported.md." };
group.AcceptOnlyFromAmong([.. generator.Groups]);
var root = new RootCommand("Compares AkkaKv with Redis on generated commands.")
{
    firstSeed, episodes, group, redisPath, valkeyPath, rewrite, port, cold, verbose,
};
root.SetAction(options =>
{
    try
    {
        return Run(options);
    }
    catch (Exception error) when (error is IOException or SocketException or TimeoutException or Win32Exception)
    {
        Console.Error.WriteLine(error.Message);
        return 2;
    }
});
return root.Parse(args).Invoke();

int Run(ParseResult options)
{
    using var servers = new Servers(options.GetValue(port));
    using var redis = servers.StartRedis(options.GetValue(redisPath)!);
    using var akkaKv = servers.StartAkkaKv(options.GetValue(cold));
    foreach (var command in (string[])["SET k abc", "RPUSH k a 1", "SADD k 1 2", "SADD k a", "HSET k a 1", "ZADD k 1 a", "XADD k 1-1 a 1"])
        Values.Dumps.Add(redis.Pipeline([command.Split(' '), ["DUMP", "k"], ["DEL", "k"]])[1].Text);

    var modules = ComparedCommands.ModuleCommands(akkaKv);
    var loaded = ComparedCommands.ModuleCommands(redis).SelectMany(static names => names).ToList();
    var skipped = modules.Where(names => !names.Any(loaded.Contains)).Select(static names => names.Key).ToList();
    if (skipped.Count > 0) Console.WriteLine($"Skipped, because this Redis lacks their modules: {string.Join(", ", skipped)}");
    generator.Omit(skipped);

    var uncovered = ComparedCommands.DataCommands(redis).Union(ComparedCommands.DataCommands(akkaKv))
        .Union(modules.SelectMany(static names => names).Where(ComparedCommands.IsComparable))
        .Except(generator.Names).Except(KnownDifferences.UnsharedCommands).Order(StringComparer.Ordinal).ToList();
    if (uncovered.Count > 0) Console.WriteLine($"No template in commands.txt: {string.Join(", ", uncovered)}");

    var misdeclared = CommandDeclarations.Compare(redis, akkaKv, skipped);
    misdeclared.ForEach(Console.WriteLine);

    using var valkey = options.GetValue(valkeyPath) is { } path ? servers.StartValkey(path) : null;
    if (valkey is null) Console.WriteLine("Skipped, because --valkey is not given: Valkey's commands in docs/reference/unsupported.md");
    var undocumented = UnsupportedPage.Check(akkaKv, redis, valkey, options.GetValue(rewrite));
    undocumented.ForEach(Console.WriteLine);

    // Redis has the commands of vector sets in no category.
    var comparison = new Comparison(redis, akkaKv, ComparedCommands.InCategory(akkaKv, "write"));
    var report = new Report();
    var commands = 0;
    foreach (var seed in Enumerable.Range(options.GetValue(firstSeed), options.GetValue(episodes)))
    {
        var episode = generator.Generate(seed);
        if (options.GetValue(group) is { } only && only != episode.Group) continue;
        if (options.GetValue(verbose)) Console.WriteLine(string.Join('\n', episode.Steps.Select(Report.Show)));
        commands += episode.Steps.Count;
        try
        {
            comparison.Run(episode).ForEach(difference => report.Add(seed, difference));
        }
        catch (IOException error)
        {
            report.Print(Console.Out);
            throw new IOException($"Seed {seed}: {error.Message}", error);
        }
    }

    Console.WriteLine($"{commands} commands generated");
    if (options.GetValue(cold))
    {
        var fields = akkaKv.Send("INFO", "memory").Text.Split("\r\n");
        Console.WriteLine(fields.Single(static field => field.StartsWith("tiering_disk_reads", StringComparison.Ordinal)));
    }

    report.Print(Console.Out);
    return report.HasFailed || uncovered.Count + misdeclared.Count + undocumented.Count > 0 ? 1 : 0;
}
