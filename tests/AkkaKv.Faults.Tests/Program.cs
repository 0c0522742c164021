using System.Globalization;
using System.Runtime.InteropServices;
using AkkaKv.Faults.Tests.Archives;
using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Membership;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Faults.Tests.Shards;

const string usage = """
    usage: AkkaKv.Faults.Tests [--minutes N] [--seed N] [--clients N] [--only FAULT,...] [--strikes N]
                                 [--setting LINE] [--keep true]
      Runs three servers under load, injects faults, and checks every reply.
        --only      inject only these faults, in rotation
        --strikes   stop after N faults
        --setting   add a line to the servers' configuration
        --keep      keep the data and logs even if the run succeeds
      Prints a report at the end or on Ctrl-C. Exits with 1 if it found a violation.
    usage: AkkaKv.Faults.Tests membership [RELEASE-BUILD-DIRECTORY]
      Grows and shrinks a cluster under load, without and with leader kills, after a rolling upgrade from the release if one is given.
    usage: AkkaKv.Faults.Tests shards KEYS [RELEASE-BUILD-DIRECTORY] [-- COMMAND...]
      Grows a store to three shards and shrinks it to two, under load and leader kills. KEYS is at least 12000.
      If a release is given, it writes the keys and is then upgraded.
      The command runs alongside, with shard 0's client ports in AKKAKV_NODES. It must exit with 0 after SIGINT.
    usage: AkkaKv.Faults.Tests archive RELEASE-BUILD-DIRECTORY
      Archives a store through an upgrade from a release with shards, leader kills, a restore and slot moves, and checks recovery points.
    """;

if (args is ["archive", var archived])
{
    return await TestScope.RunProgramAsync("archive", async () =>
    {
        using var journey = new ArchiveJourney(archived, Console.WriteLine);
        await journey.RunAsync();
    });
}

if (args is ["membership", .. { Length: <= 1 } release])
{
    return await TestScope.RunProgramAsync("membership", async () =>
    {
        foreach (var killsLeader in new[] { false, true })
            await MembershipJourney.RunAsync(killsLeader, release.FirstOrDefault(), Pace.Full, Console.WriteLine);
    });
}

var ownCount = args.TakeWhile(static argument => argument != "--").Count();
if (args[..ownCount] is ["shards", var count, .. { Length: <= 1 } build]
    && int.TryParse(count, out var keys) && keys >= ShardJourney.KeysMin)
{
    var journeyOptions = new ShardJourneyOptions(keys)
    {
        Release = build.FirstOrDefault(),
        IsThorough = true,
        Companion = [.. args.Skip(ownCount + 1)],
    };
    return await TestScope.RunProgramAsync("shards", async () =>
    {
        using var journey = new ShardJourney(journeyOptions, Console.WriteLine);
        await journey.RunAsync();
    });
}

var options = new Dictionary<string, string>
{
    ["--minutes"] = "5",
    ["--seed"] = "1",
    ["--clients"] = "6",
    ["--setting"] = "",
};
if (args.Length % 2 != 0)
{
    Console.WriteLine(usage);
    return args is ["--help"] ? 0 : 2;
}

foreach (var pair in args.Chunk(2))
    options[pair[0]] = pair[1];

if (options.Keys.Except(["--minutes", "--seed", "--clients", "--only", "--strikes", "--setting", "--keep"]).Any())
{
    Console.WriteLine(usage);
    return 2;
}

var seed = ulong.Parse(options["--seed"], CultureInfo.InvariantCulture);
var minutes = double.Parse(options["--minutes"], CultureInfo.InvariantCulture);
var faultsMax = int.Parse(options.GetValueOrDefault("--strikes", $"{int.MaxValue}"), CultureInfo.InvariantCulture);
var only = options.TryGetValue("--only", out var names) ? names.Split(',').Select(Enum.Parse<ClusterFault>).ToList() : null;
return await TestScope.RunProgramAsync("faults", InjectFaultsAsync, keepsAlways: options.ContainsKey("--keep"));

async Task<int> InjectFaultsAsync()
{
    using var cluster = await FaultCluster.StartAsync(
        new FaultClusterOptions(Network: true, SmallDisks: FaultCluster.ServerCount, Setting: options["--setting"]));
    Console.WriteLine($"seed {seed}; during the run, data and logs of the servers are in {cluster.Folder}");
    var byReason = Enum.GetValues<ClusterFault>().GroupBy(kind => kind.UnavailableReason(cluster));
    foreach (var disabled in byReason.Where(static kinds => kinds.Key is not null))
    {
        Console.WriteLine($"not injected: {string.Join(", ", disabled)}; {disabled.Key}");
        only?.RemoveAll(disabled.Contains);
    }

    if (only is [])
        return 2;

    var run = new FaultRun(cluster, seed, int.Parse(options["--clients"], CultureInfo.InvariantCulture), Console.WriteLine);
    var interrupted = new TaskCompletionSource();
    using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
    using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
    await Task.WhenAny(run.RunAsync(TimeSpan.FromMinutes(minutes), only, faultsMax), interrupted.Task).Unwrap();
    Console.WriteLine(run.Report());
    return run.Violations.Count > 0 ? 1 : 0;

    void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        interrupted.TrySetResult();
    }
}
