using System.Globalization;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>
/// Turns one stopped server's data into a new cluster of that server alone. It is never automatic, because a majority that seems lost may
/// be serving behind a partition. The new cluster id makes the old servers and the new one refuse each other (R17).
/// </summary>
/// <param name="directory">The server's data directory.</param>
/// <param name="output">Receives the report.</param>
/// <param name="answers">Supplies the operator's confirmation; null if there is no terminal.</param>
internal sealed class RecoverCommand(string directory, TextWriter output, TextReader? answers)
{
    /// <summary>True to make a shard's data a store outside any deployment.</summary>
    public bool Detaches { get; init; }

    /// <summary>True to accept damaged or discarded files; see <see cref="SurvivingData.Salvage"/>.</summary>
    public bool Salvages { get; init; }

    /// <summary>True to give the new cluster this machine's time, which must be earlier than that of the log.</summary>
    public bool ResetsTime { get; init; }

    /// <summary>The commands to leave out of the replay.</summary>
    public IReadOnlyList<SkipTarget> Skips { get; init; } = [];

    /// <summary>True to leave out the later commands that equal one of <see cref="Skips"/>.</summary>
    public bool SkipsRetries { get; init; }

    /// <summary>The options of this run without <c>--skip-retries</c>, for the advice to run it again.</summary>
    public IReadOnlyList<string> Options { get; init; } = ["--data", directory];

    /// <param name="configured">Reads the configured servers, or returns null. It is called only if the data has no roster.</param>
    /// <param name="address">The server's id and address according to the command line.</param>
    /// <param name="isConfirmed">True to act without asking.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public int Run(Func<Roster?> configured, SurvivorAddress address, bool isConfirmed)
    {
        var skips = new SkipList(Skips, SkipsRetries, output);
        var supervisor = new ReplaySupervisor(skips, new StepAdvice(Options), output);
        try
        {
            return Recover(configured, address, isConfirmed, skips, supervisor);
        }
        catch (Exception failure) when (supervisor.HasCommandFailed)
        {
            throw new IOException(supervisor.Explain(failure), failure);
        }
        catch (Exception damaged) when (!Salvages && damaged is DamagedDataException or ColdValueException { IsDamage: true })
        {
            throw new DamagedDataException($"{damaged.Message}. Pass --salvage to keep what is intact", damaged);
        }
        catch (ColdValueException failure)
        {
            throw OfflineValues.Translate(failure);
        }
        catch (OutOfMemoryException full)
        {
            throw new IOException(
                $"The data does not fit into this process's heap of {TextFormat.Bytes(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)}. "
                + "Nothing is lost. Run the command again with at least the memory of the server.", full);
        }
    }

    private int Recover(Func<Roster?> configured, SurvivorAddress address, bool isConfirmed, SkipList skips, ReplaySupervisor supervisor)
    {
        if (!Directory.Exists(directory))
            throw new StorageRefusedException($"{directory} is not a directory");
        var files = LocalFiles.In(directory);
        if (StorageReplacement.TryResume(files) is { } interrupted)
        {
            output.WriteLine($"Completed an interrupted recovery. The old files are in {Path.Combine(directory, interrupted)}.");
            return ExitCode.Success;
        }

        using var storage = Salvages ? null : OfflineStorage.Open(files);
        using var directoryLock = Salvages ? files.Lock(FileNames.Lock) : null;
        using var data = supervisor.Watch(
            files, () => storage is null
                ? SurvivingData.Salvage(directory, supervisor, output)
                : SurvivingData.Read(storage, directory, supervisor));

        // The roster file can be ahead of the log, because a server also learns rosters from its peers (M10).
        var old = new[] { data.State.Stores.Roster, RosterFile.Read(files) }.MaxBy(static roster => roster?.Version) ?? configured();
        var ordinal = data.Owner ?? old?.Members.FirstOrDefault(member => member.Id == address.Id)?.Ordinal
            ?? throw new ConfigurationProblemException("The damaged files do not show their server. Pass --server and --config");
        var self = address.Resolve(ordinal, old?.Members.Concat(old.Former).FirstOrDefault(member => member.Ordinal == ordinal));
        if (Detaches && data.State.Shard is null)
            throw new IOException($"--detach: {directory} does not hold a shard of a deployment. Nothing was changed.");
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (ResetsTime && TimeReset.FindProblem(data.State, now) is { } problem)
            throw new IOException($"--reset-time: {problem}. Nothing was changed.");
        Report(data, old, self, skips, now);
        if (!isConfirmed && Ask() is { } refusal)
            return refusal;

        if (Detaches)
            data.State.Detach();
        if (ResetsTime)
            TimeReset.Apply(data.State, now, table => data.Values.ListForChange(data.State, table));
        Replace(files, storage, data.State, RosterOfOne(self, old));
        AdviseRejoining(old, self);
        return ExitCode.Success;
    }

    private void Replace(IFileSystem files, OfflineStorage? storage, KeyValueState state, Roster roster)
    {
        var self = roster.Members[0];
        var folder = string.Create(CultureInfo.InvariantCulture, $"before-recovery-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}");
        var cluster = new ClusterId(Guid.NewGuid());
        var registry = StoreRegistry.Empty.With(self.Ordinal, new StoreId(Guid.NewGuid())).With(roster);
        var (lastEpoch, lastIndex) = state.Applied;
        var position = new LogPosition(
            new Epoch(lastEpoch.Round + 1, self.Ordinal.Ordinal, (ulong)Random.Shared.NextInt64()), lastIndex + Limits.RecoveryIndexGap);
        output.WriteLine("Writing the new store...");

        // The new store will not show which release wrote the data.
        if (storage is not null)
            InsecureClusterExemption.TryClaim(files, storage);
        StorageReplacement.Run(files, () => state.OpenViewForNewCluster(cluster, position, registry), folder);
        RunningStepFile.Delete(files);
        output.WriteLine($"Server {self.Id} is now the only server of cluster {cluster}. Start it as before, then add servers.");
        output.WriteLine($"The old files are in {Path.Combine(directory, folder)}. Delete them when you no longer need them.");
    }

    private void AdviseRejoining(Roster? old, RosterMember self)
    {
        var address = self.ToEndpoint().FormatAddress(self.ToEndpoint().ClientPort);
        foreach (var other in old?.Members.Where(member => member.Ordinal != self.Ordinal) ?? [])
        {
            var role = old!.RoleOf(other.Ordinal) == RosterRole.ReadReplica ? " --read-replica" : "";
            output.WriteLine(
                $"To add server {other.Id} again, move its data directory aside, start it with `--join {address}`, and run `akkakv member "
                + $"add {other.Id} {string.Join(' ', RosterAddress.ToOptions(other.ToEndpoint()))}{role} --servers {address}`.");
        }
    }

    /// <summary>
    /// The rotation of ordinals continues, so that a server of the old cluster is not mistaken for one that is added later.
    /// </summary>
    private static Roster RosterOfOne(RosterMember self, Roster? old)
    {
        var voters = ReplicaSet.Empty.With(self.Ordinal);
        return new Roster
        {
            Version = (old?.Version ?? 0) + 1,
            Members = [self],
            Quorum = new Quorum(voters, voters),
            TargetVoters = voters,
            LastOrdinal = old?.LastOrdinal ?? new ReplicaId(MembershipChange.VotersMax - 1),
        };
    }

    private static string Describe(RosterMember member) => $"{member.Id} ({member.ToEndpoint().Listing.ClientEndpoint})";

    private void Report(SurvivingData data, Roster? old, RosterMember self, SkipList skips, long now)
    {
        var state = data.State;
        var others = old?.Members.Where(member => member.Ordinal != self.Ordinal).Select(Describe).ToList();
        output.WriteLine($"Server {Describe(self)} of cluster {state.Cluster} has {state.Count:N0} keys.");
        output.WriteLine(
            $"Its log ends with {PointInTimeBackup.Describe(state.AppliedIndex, state.Timestamp)}, epoch {state.Applied.Epoch.Round}.");
        if (skips.IsEmpty)
            output.WriteLine("- Every write that the cluster acknowledged after that entry will be lost.");
        else
            skips.Report(state.AppliedIndex);
        if (Salvages)
            output.WriteLine("- That includes changes of users and passwords. A backup or another server may have later data.");
        ReportLostKeys(data);
        if (ResetsTime)
        {
            output.WriteLine(
                $"- The time will go back by {DurationText.Of(TimeSpan.FromMilliseconds(state.Timestamp - now))}, to this machine's "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(now):u}. Keys keep their TTLs, and fencing tokens go on growing.");
        }

        if (state.AppliedIndex - data.Committed is > 0 and var uncertain)
            output.WriteLine($"- Up to {uncertain} of the last entries may never have been committed. Their writes will take effect.");
        if (old?.Excludes(self) == true)
            output.WriteLine("- This server was removed from the cluster, so it has received no writes since.");
        else if (old?.Voters.Contains(self.Ordinal) == false)
            output.WriteLine("- This server has no vote, so no write has waited for it.");
        if (state.Staging.IsRestoring)
            output.WriteLine("- A restore or an import was in progress, and must be run again.");
        if (state.Shard is { } shard)
            output.WriteLine(DescribeShard(shard));
        if (Detaches && state.Shard?.Incoming is { IsSealed: true } move)
            output.WriteLine($"- It will drop the slots {move.Slots}, which shard {move.Source} was handing over, and may no longer have.");
        if (others is not [])
        {
            output.WriteLine(
                $"- Other servers may have more: {(others is null ? "all of the cluster" : string.Join(", ", others))}. "
                + (skips.IsEmpty ? "Recover" : "Recover only one directory. If a server has got further, take")
                + " the directory with the highest epoch and, among those, the highest entry.");
        }

        output.WriteLine("If a majority of the old cluster still runs or returns, it remains a separate cluster with different data.");
    }

    private void ReportLostKeys(SurvivingData data)
    {
        foreach (var lost in data.Lost)
        {
            var outcome = lost.IsOverwritten ? "was damaged, but a later entry has replaced it" : "is damaged, and will be dropped";
            output.WriteLine($"- The key {Arg.Quote(lost.Key)} of database {lost.Database % Databases.FirstStaged} {outcome}.");
        }

        if (data.AbsentFrom is { } index)
            output.WriteLine($"- From entry {index} on, the log was replayed without those keys. Check what commands derived from them.");
    }

    private string DescribeShard(ShardState shard) => Detaches
        ? $"- The store will leave its deployment, and keep the keys of shard {shard.Id}. Start it with redis-cluster = on or off."
        : $"- The store remains shard {shard.Id}. The other shards accept it only at an address that they list; at any other, run "
            + $"`akkakv shard replace {shard.Id} ADDRESS`. To use a copy beside the deployment, pass --detach instead.\n"
            + "- If slots have moved since that entry, the shard cannot serve them. Pass --detach then, and replace it from a backup.";

    /// <returns>The exit code if the operator does not agree; otherwise null.</returns>
    private int? Ask()
    {
        if (answers is null)
        {
            output.WriteLine("Nothing was changed. To recover, run this command in a terminal, or pass --yes.");
            return ExitCode.BadConfiguration;
        }

        output.Write("Start a new cluster from this data? Type 'yes': ");
        if (string.Equals(answers.ReadLine()?.Trim(), "yes", StringComparison.OrdinalIgnoreCase))
            return null;
        output.WriteLine("Nothing was changed.");
        return ExitCode.RuntimeFailure;
    }
}
