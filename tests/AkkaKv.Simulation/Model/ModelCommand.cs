using System.Collections.Immutable;
using System.Globalization;

namespace AkkaKv.Simulation.Model;

/// <summary>Runs the model checker from the command line, for bounds that take too long for the test suite.</summary>
public static class ModelCommand
{
    private const string Usage = """
        model [options]: searches every state of the protocol model within bounds.
          --mutant N          search the mutant with this number (0 is the unmodified protocol)
          --replicas N        3 (the default) to 5
          --owners A,B,..     the server of each leader instance, in the order of epochs (0,1)
          --heartbeats A,B,.. heartbeats of each leader instance (3,1)
          --writes N          client writes (1)
          --restarts N        crashes with restart (0)
          --losses N          disks lost (0)
          --revokes N         leases revoked (0)
          --reads N           reads through the leader (0)
          --lease N           ticks of a lease (2)
          --received          option R: holders need only have received an entry
          --established       start with the first leader established
          --verbatim          do not merge equivalent states
          --time SECONDS      give up after this time (3600)
          --memory MIB        give up at this size (4096)
          --walk STEPS        run random walks with this total number of steps instead of a search
          --length N          steps of one walk (80)
          --seed N            seed of the walks (1)
        model --rosters [options]: searches the model of changing voters, on four servers. Sets of servers are digits, such as 013.
          --mutant N          search the RosterMutant with this number (0 is the unmodified protocol)
          --epochs N          epochs, including the established first one (4)
          --voters SET        the first voters, which include server 0 (012)
          --targets SET,..    the sets of voters that a change may lead to (all)
          --owners A,B,..     the server of each epoch (any voter)
          --settled N         first epochs that commit before the next begins (1)
          --time, --memory    as above
        Exit code: 0 no violation and complete, 1 violation, 2 stopped by a limit, 64 invalid options.
        """;

    /// <summary>Runs a search and prints its result.</summary>
    /// <param name="args">The options listed in the usage text.</param>
    /// <returns>The exit code.</returns>
    public static int Run(string[] args)
    {
        try
        {
            var options = Options.Parse(args);
            IModel model = options.Rosters is { } rosters ? new RosterModel(rosters) : new Protocol(options.Bounds);
            var result = options.Walk > 0
                ? new RandomWalk(options.Bounds, options.Seed, options.Length, options.Walk, options.Limits.Time).Run()
                : new ExhaustiveSearch(model, options.Limits, Report).Run();
            Console.WriteLine(result);
            if (result.Violation is not null) return 1;
            return result.IsComplete || options.Walk > 0 ? 0 : 2;
        }
        catch (Exception error) when (error is ArgumentException or FormatException or OverflowException)
        {
            Console.Error.WriteLine($"{error.Message}\n{Usage}");
            return 64;
        }
    }

    private static void Report(SearchResult result) => Console.WriteLine(
        $"{result.Elapsed.TotalSeconds,7:F0} s  {result.States,14:N0} states  {result.Transitions,15:N0} transitions  "
        + $"depth {result.Depth}");

    private sealed record Options(Bounds Bounds, SearchLimits Limits, long Walk = 0, int Length = 80, ulong Seed = 1)
    {
        /// <summary>Null unless the model of rosters is to be searched.</summary>
        public RosterBounds? Rosters { get; private init; }

        public static Options Parse(string[] args)
        {
            var options = new Options(new Bounds(), new SearchLimits(TimeSpan.FromHours(1), 4L << 30));
            for (var at = 0; at < args.Length; at++)
            {
                options = args[at] switch
                {
                    "--rosters" when at == 0 => options with { Rosters = new RosterBounds() },
                    var name when options.Rosters is { } rosters && name is not ("--time" or "--memory") && at + 1 < args.Length =>
                        options with { Rosters = With(rosters, name, args[++at]) },
                    "--received" => options with { Bounds = options.Bounds with { CountReceived = true } },
                    "--established" => options with { Bounds = options.Bounds with { Established = true } },
                    "--verbatim" => options with { Bounds = options.Bounds with { Verbatim = true } },
                    var name when at + 1 < args.Length => options.With(name, args[++at]),
                    var name => throw new ArgumentException($"Option {name} is unknown or has no value."),
                };
            }

            return options;
        }

        private Options With(string name, string value) => name switch
        {
            "--mutant" when Enum.IsDefined((ModelMutant)Number(value)) =>
                this with { Bounds = Bounds with { Mutant = (ModelMutant)Number(value) } },
            "--replicas" => this with { Bounds = Bounds with { Replicas = Number(value) } },
            "--owners" => this with { Bounds = Bounds with { Owners = Numbers(value) } },
            "--heartbeats" => this with { Bounds = Bounds with { Heartbeats = Numbers(value) } },
            "--writes" => this with { Bounds = Bounds with { Writes = Number(value) } },
            "--restarts" => this with { Bounds = Bounds with { Restarts = Number(value) } },
            "--losses" => this with { Bounds = Bounds with { Losses = Number(value) } },
            "--revokes" => this with { Bounds = Bounds with { Revokes = Number(value) } },
            "--reads" => this with { Bounds = Bounds with { Reads = Number(value) } },
            "--lease" => this with { Bounds = Bounds with { Lease = Number(value) } },
            "--time" => this with { Limits = Limits with { Time = TimeSpan.FromSeconds(Number(value)) } },
            "--memory" => this with { Limits = Limits with { Bytes = (long)Number(value) << 20 } },
            "--walk" => this with { Walk = long.Parse(value, CultureInfo.InvariantCulture) },
            "--length" => this with { Length = Number(value) },
            "--seed" => this with { Seed = ulong.Parse(value, CultureInfo.InvariantCulture) },
            _ => throw new ArgumentException($"Unknown option or invalid value: {name} {value}."),
        };

        private static RosterBounds With(RosterBounds bounds, string name, string value) => name switch
        {
            "--mutant" when Enum.IsDefined((RosterMutant)Number(value)) => bounds with { Mutant = (RosterMutant)Number(value) },
            "--epochs" => bounds with { Epochs = Number(value) },
            "--settled" => bounds with { Settled = Number(value) },
            "--voters" => bounds with { FirstVoters = value },
            "--targets" => bounds with { Targets = value },
            "--owners" => bounds with { Owners = Numbers(value) },
            _ => throw new ArgumentException($"Unknown option or invalid value: {name} {value}."),
        };

        private static int Number(string value) => int.Parse(value, CultureInfo.InvariantCulture);

        private static ImmutableArray<int> Numbers(string value) => [.. value.Split(',').Select(Number)];
    }
}
