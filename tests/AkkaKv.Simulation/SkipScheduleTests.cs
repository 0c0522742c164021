using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>
/// Replays the logs of random schedules as a recovery does: without one command, and without indexing. Each request must have the result
/// that it has in a log in which that command simply fails.
/// </summary>
public sealed class SkipScheduleTests
{
    private const int SkipsPerSchedule = 4;

    private static readonly Refuse Failing = new();
    private static readonly OperationSet Operations = new([.. OperationTable.All, Failing], FeatureLevel.Current);

    [Fact]
    public void Replay_without_a_command_equals_that_of_a_log_in_which_it_fails()
    {
        var skipped = new List<Operation>();

        Check(static observer => new SkippedCommands(skipsRetries: false, observer), skipped);

        Assert.True(
            skipped.Count > 20 && skipped.Distinct().Count() > 3 && skipped.Exists(static one => one.Name == "transaction"),
            $"Too little coverage: {string.Join(' ', skipped.Select(static one => one.Name))}");
    }

    [Fact]
    public void Mutant_that_drops_the_rest_of_the_entry_is_caught() =>
        Assert.Throws<SafetyViolationException>(static () => Check(static observer => new DropsRestOfEntry(observer), []));

    private static void Check(Func<SkipObserver, SkippedCommands> create, List<Operation> skipped)
    {
        for (var seed = 930_001UL; seed <= 930_000 + (ulong)LongRun.Count(8, 64); seed++)
        {
            var cluster = new SimulatedCluster(seed, change: plan => plan with
            {
                IsCurrentLevel = true,
                Upgrades = false,
                Steps = 1_500,
                Searches = seed % 4 == 0,
                Transfers = 2,
                Scripters = 1,
                UploadChunkBytes = seed % 2 == 1 ? 100 : plan.UploadChunkBytes,
            });
            Assert.Null(Schedules.Run(cluster));
            var (log, random) = (cluster.Checks.Canonical, new Prng(seed));
            var crowded = log.Select(static entry => SkippedCommands.ListCandidates(entry, new OperationReader()))
                .Where(static commands => commands.Count > 1).SelectMany(static commands => commands)
                .Where(static one => one.Command is not UploadCommit).ToList();
            for (var i = 0; i < SkipsPerSchedule && crowded.Count > 0; i++)
            {
                var (position, command) = crowded[random.Next(crowded.Count)];
                var commands = create((_, in _, _) => skipped.Add(command));
                commands.Add(position);
                var actual = Replay(cluster, log, commands);
                var expected = Replay(cluster, log.Select(entry => entry.Index == position.Index ? Rewrite(entry, position) : entry), null);
                var difference = actual.Checksum == expected.Checksum ? ReferenceState.Difference(actual, expected) : "the results differ";
                if (difference is not null) throw new SafetyViolationException($"seed {seed}, without {position}: {difference}");
            }
        }
    }

    private static KeyValueState Replay(SimulatedCluster cluster, IEnumerable<Entry> log, SkippedCommands? skipped)
    {
        var state = new KeyValueState(cluster.Checks.Reference.State!.Cluster)
        {
            Budget = cluster.Plan.Budget,
            Operations = Operations,
            Skipped = skipped,
        };
        state.Derived.IsPaused = skipped is not null;

        // The reference state checks that no request is executed twice.
        var sink = new ReferenceState(cluster.Plan.Budget, Operations);
        foreach (var entry in log)
        {
            state.MarkPending(entry);
            state.Apply(entry, sink);
        }

        return state;
    }

    private static Entry Rewrite(Entry entry, CommandPosition position)
    {
        var (output, reader, number) = (new ArrayBufferWriter<byte>(), new OperationReader(), 0);
        for (var payload = entry.Payload.Span; RequestCodec.TryRead(ref payload, out var request);)
        {
            var writer = new OperationWriter();
            for (var commands = request.Commands; reader.TryRead(ref commands, out var command);)
            {
                var inner = command.Operation.InnerNumbersOf(command.Arguments);
                if (number == position.Number)
                {
                    writer.Begin(Failing, 1);
                    writer.Add(inner);
                }
                else
                {
                    writer.Write(command.Operation, command.Arguments, command.ValueBytesMax, command.Database);
                }

                number += 1 + inner;
            }

            RequestCodec.Write(output, request.SessionId, request.Sequence, request.Low, request.Count, writer.Written);
        }

        return new Entry(entry.Position, entry.Timestamp, entry.Kind, output.WrittenMemory);
    }

    /// <summary>It takes as many numbers as the command that it replaces. As a staging command, it meets no memory limit.</summary>
    private sealed class Refuse() : Operation(499, "server", "REFUSE numbers", "Fails.", CommandFlags.Staging, KeySpec.None)
    {
        internal override int InnerNumbersOf(RequestArguments arguments) => (int)UploadChunk.NumberAt(arguments, 1);

        internal override void Run(ref Execution x) => x.Reply.Error(SkippedCommands.Error);
    }

    private sealed class DropsRestOfEntry(SkipObserver observer) : SkippedCommands(skipsRetries: false, observer)
    {
        private LogIndex _entry;

        public override bool TrySkip(CommandPosition position, in OperationFrame command)
        {
            if (base.TrySkip(position, command)) _entry = position.Index;
            return position.Index == _entry;
        }
    }
}
