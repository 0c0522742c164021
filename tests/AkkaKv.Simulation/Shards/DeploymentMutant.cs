using System.Runtime.CompilerServices;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>One deliberately injected bug in the rules of shards (S1 to S8).</summary>
/// <param name="Violation">A pattern for the message with which a check must report the bug.</param>
internal sealed record DeploymentMutant(string Name, string Violation)
{
    private delegate void Behaviour(ref Execution x, ShardState shard);

    /// <summary>The unmodified product.</summary>
    public static DeploymentMutant None { get; } = new("none", "");

    public static IReadOnlyList<DeploymentMutant> All { get; } =
    [
        new("release before the target has committed", "I17: no shard has slots") { Tamper = ConfirmSealAtOnce, FirstSeed = 3 },
        new("paused write is resubmitted", "S1: .* logs requests for a paused slot")
        {
            InShards = Mutant.None with { Rules = static (_, _) => new MutantRules { ResubmitsPausedRequests = true } },
            FirstSeed = 3,
        },
        new("reads past freeze", "I16")
        {
            InShards = Replacing(Variant<ShardFreeze>(static (ref x, _) => Run<ShardFreeze>(ref x), KeySpec.None)),
            FirstSeed = 3,
        },
        new("own without waiting for the clock", "I17")
        {
            Tamper = OwnAtOnce,
            Scenario = DeploymentScenarios.KeysExpireWhileTheyMoveToALateClock,
        },
        new("stale directory is believed", "I1[67]")
        {
            InShards = Replacing(Variant<ShardLearn>(BelieveDirectory)),
            FirstSeed = 2,
        },
        new("writes accepted while frozen", "I17")
        {
            InShards = Replacing(
                Variant<ShardFreeze>(static (ref x, _) => x.Reply.Ok()), Variant<ShardRelease>(FreezeAndRelease, KeySpec.WholeStore)),
            FirstSeed = 3,
        },
        new("deleted key is not sent", "I17")
        {
            InShards = Replacing(Variant<ShardSeal>(SealUncounted)) with { AfterReplicaStep = ForgetDeletedKeys },
            FirstSeed = 3,
        },
        new("patch is not applied", "I17")
        {
            InShards = Replacing(Variant<ShardAppend>(static (ref x, _) => AppendWithoutPatches<DataType>(ref x))),
            FirstSeed = 2,
        },
        new("patch of a document, filter or sketch is not applied", "I17")
        {
            InShards = Replacing(Variant<ShardAppend>(static (ref x, _) => AppendWithoutPatches<ModuleType>(ref x))),
            UsesModuleTypes = true,
        },
        new("removed shard accepts moves", "I17: shard 2 has left")
        {
            InShards = Replacing(Variant<ShardImport>(ImportAsMember)),
            Scenario = DeploymentScenarios.SourceMissesTheRemovalOfItsTarget,
        },
        new("late definitions are applied", "I18")
        {
            InShards = Replacing(Variant<ShardDefine>(DefineInAnyOrder)),
            FirstSeed = 4,
        },
        new("change is acknowledged by shard 0 alone", "I20") { InShards = Replacing(Variant<ShardRecipients>(ListNoRecipients)) },
        new("silent shard counts as confirmed", "I20")
        {
            Misread = static (call, reply) =>
                reply ?? (call.Shard == 0 ? null : new RespValue(RespKind.Integer, default, long.MaxValue, [])),
            Scenario = DeploymentScenarios.ShardMissesAChangeOfDefinitions,
        },
        new("loaded scripts have no limit", "S6: .* beyond its memory")
        {
            InShards = Replacing(Variant<ScriptLoad>(RunWithoutLimit<ScriptLoad>)),
            Plan = DeploymentScenarios.SmallHeaps,
            Scenario = DeploymentScenarios.ScriptsAreLoadedWithoutEnd,
        },
        new("restored libraries have no limit", "S6: .* beyond its memory")
        {
            InShards = Replacing(Variant<StageCommit>(RunWithoutLimit<StageCommit>)),
            Plan = DeploymentScenarios.SmallHeaps,
            Scenario = DeploymentScenarios.ManyLibrariesAreRestored,
        },
        new("indexes have no limit", "S6: .* beyond its memory")
        {
            // The gate recognizes a change of indexes by its type, which the variant lacks.
            InShards = Replacing(Variant<FtCreate>(static (ref x, _) => Run<FtCreate>(ref x))),
            Plan = DeploymentScenarios.SmallHeaps,
            Scenario = DeploymentScenarios.IndexesAreCreatedWithoutEnd,
        },
        new("query believes the directory", "I21: .* had reached") { MisreadPart = ClaimListedSlots, UsesSearch = true, FirstSeed = 2 },
        new("query forgets the default dialect", "I21: .* had reached") { ForgetsDialect = true, UsesSearch = true, FirstSeed = 2 },
        new("query counts released keys", "I21: a document is counted twice")
        {
            InShards = Mutant.None with { BeforeQuery = SearchMutants.ForgetReleasedSlots },
            UsesSearch = true,
            FirstSeed = 2,
        },
        new("dead target holds up other moves", "liveness")
        {
            InShards = Replacing(Variant<ShardDefer>(static (ref x, _) => x.Reply.Error("ERR no"))),
            Scenario = DeploymentScenarios.TargetNeverReturns,
        },
        new("dead source holds up other moves", "liveness")
        {
            InShards = Replacing(Variant<ShardDiscard>(static (ref x, _) => x.Reply.Ok())),
            Scenario = DeploymentScenarios.SourceNeverReturns,
        },
        new("time limit refuses a released move", "liveness")
        {
            InShards = Mutant.None with { Rules = static (_, _) => new MutantRules { LimitsTimeOfStaging = true } },
            Plan = DeploymentScenarios.SmallestLimits,
            Scenario = DeploymentScenarios.SlotExceedsTheLimits,
        },
        new("sealed copy of a lost shard is dropped", "I1[79]")
        {
            InShards = Replacing(Variant<ShardAbandon>(AbandonSealedCopy)),
            Plan = LostShardRun.Plan,
            Scenario = static deployment => LostShardRun.LoseSourceAfterSeal(deployment),
        },
        new("aborted copy of a lost shard is kept", "I16")
        {
            InShards = Replacing(Variant<ShardAbandon>(KeepAnySealedCopy)),
            Plan = LostShardRun.Plan,
            Scenario = static deployment => LostShardRun.LoseSourceAfterAnAbort(deployment, isReleased: true),
        },
        new("new shard 0 takes outdated definitions", "I1[89]")
        {
            InShards = Replacing(Variant<ShardOffer>(OfferAnyVersion)),
            Plan = LostShardRun.Plan,
            Scenario = LostShardRun.LoseShardZeroAfterAChange,
        },
        new("outdated store keeps serving", "liveness: .* slots that have moved on")
        {
            InShards = Replacing(Variant<ShardLearn>(LearnWithoutSuspending)),
            Plan = DeploymentPlan.Quiet(stores: 5),
            Scenario = LostShardRun.RecoverOutdatedData,
        },
        new("replaced store is recognized", "liveness")
        {
            ChecksRecognition = false,
            Plan = LostShardRun.Plan,
            Scenario = static deployment => LostShardRun.LoseSourceAfterSeal(deployment),
        },
    ];

    /// <summary>The bug that all shards have.</summary>
    public Mutant InShards { get; init; } = Mutant.None;

    /// <summary>Returns the request that a link carries instead of an agent's. It may also reply to the agent.</summary>
    public Func<OwnedRequest, Action<RespValue?>, OwnedRequest> Tamper { get; init; } = static (request, _) => request;

    /// <summary>Returns what a <see cref="DefinitionCoordinator"/> takes the reply to a call for.</summary>
    public Func<ShardCall, RespValue?, RespValue?> Misread { get; init; } = static (_, reply) => reply;

    /// <summary>Returns what a <see cref="PartCollector"/> takes a part for, given the slots that its directory lists there.</summary>
    public Func<RespValue?, SlotSet, RespValue?> MisreadPart { get; init; } = static (reply, _) => reply;

    /// <summary>True if the shards do not learn the default dialect of the server that asks them.</summary>
    public bool ForgetsDialect { get; init; }

    /// <summary>Whether the run has a <see cref="ShardedSearchWorkload"/>.</summary>
    public bool UsesSearch { get; init; }

    /// <summary>False if a store uses links to shards that list another in its place.</summary>
    public bool ChecksRecognition { get; init; } = true;

    /// <summary>See <see cref="World.Plan.HasTiering"/>.</summary>
    public bool HasTiering { get; init; }

    /// <summary>See <see cref="DeploymentPlan.UsesModuleTypes"/>.</summary>
    public bool UsesModuleTypes { get; init; }

    /// <summary>The stores of the <see cref="Scenario"/>.</summary>
    public DeploymentPlan Plan { get; init; } = DeploymentPlan.Quiet(stores: 3);

    /// <summary>Drives the stores to where the bug shows; null if random schedules find it.</summary>
    public Action<SimulatedDeployment>? Scenario { get; init; }

    /// <inheritdoc cref="Mutant.FirstSeed"/>
    public ulong FirstSeed { get; init; } = 1;

    private static OwnedRequest ConfirmSealAtOnce(OwnedRequest request, Action<RespValue?> onReply)
    {
        if (OperationTable.Find(request.Arguments) is ShardSeal) onReply(SimulatedShard.Parse("+OK\r\n"u8));
        return request;
    }

    private static OwnedRequest OwnAtOnce(OwnedRequest request, Action<RespValue?> onReply) =>
        OperationTable.Find(request.Arguments) is ShardOwn
            ? ShardOperation.Request<ShardOwn>(request[2].ToArray(), request[3].ToArray(), request[4].ToArray(), 0)
            : request;

    private static RespValue? ClaimListedSlots(RespValue? reply, SlotSet listed)
    {
        var (actual, claimed) = (new PartReader(0, reply?.Bytes ?? default), new PartWriter(WorkBudget.Unlimited()));
        if (reply is not { IsError: false } || actual.TakeText().IsEmpty) return reply;
        claimed.Add(System.Text.Encoding.ASCII.GetBytes(listed.ToString()));
        return reply with { Bytes = (byte[])[.. claimed.Written, .. actual.Rest.Span] };
    }

    private static void BelieveDirectory(ref Execution x, ShardState shard)
    {
        Run<ShardLearn>(ref x);
        var learned = x.Log.Shard!;
        x.Log.Shard = learned with { Directory = learned.Directory with { Slots = ShardDecoder.DecodeDirectory(x[2])!.Slots } };
    }

    private static void FreezeAndRelease(ref Execution x, ShardState shard)
    {
        if (shard.Outgoing is { Phase: MovePhase.Copying } move && move.Number == x.Integer(2))
            x.Log.Shard = shard with { Outgoing = move with { Phase = MovePhase.Frozen } };
        Run<ShardRelease>(ref x);
    }

    /// <summary>The number of keys is a second defence, which would hide a key that is not deleted from the copy.</summary>
    private static void SealUncounted(ref Execution x, ShardState shard)
    {
        if (shard.Incoming is { } move && move.Source == x.Integer(2) && move.Number == x.Integer(3))
            x.Log.Shard = shard with { Incoming = move with { IsSealed = true } };
        x.Reply.Ok();
    }

    private static void ForgetDeletedKeys(SimulatedServer server)
    {
        if (server.Replica?.State is not { Tracker: { } tracker } state) return;
        foreach (var writes in WritesOf(tracker).Values)
        {
            foreach (var name in writes.Keys.Where(name => state.Peek(name.Key, name.Database) is null).ToList()) writes.Remove(name);
        }
    }

    private static void AppendWithoutPatches<TType>(ref Execution x)
    {
        var (area, unpatched) = (x.Log.Staging.Area, new List<(Keyspace Store, Item Item)>());
        foreach (var patch in PatchReader.PatchesIn(area, x.Integer(4), x[5]).Where(static patch => patch.Type is TType))
        {
            var store = area!.Databases.Open(patch.Database);
            if (store.LookupForWrite(patch.Key, timestamp: 0).Item is { } item) unpatched.Add((store, item.Pin()));
        }

        Run<ShardAppend>(ref x);
        foreach (var (store, item) in unpatched) store.Write(store.LookupForWrite(item.Key, timestamp: 0), item, x.Index, item.ExpireAt);
    }

    private static void ImportAsMember(ref Execution x, ShardState shard)
    {
        x.Log.Shard = shard with { Directory = shard.Directory.With(shard.Id, shard.Listing with { IsRemoved = false }) };
        Run<ShardImport>(ref x);
        x.Log.Shard = x.Log.Shard! with { Directory = shard.Directory };
    }

    private static void DefineInAnyOrder(ref Execution x, ShardState shard)
    {
        if (x.Integer(2) < shard.Definitions.Version)
            x.Log.Shard = shard with { Definitions = shard.Definitions with { Version = x.Integer(3), Offered = 0 } };
        Run<ShardDefine>(ref x);
    }

    private static void ListNoRecipients(ref Execution x, ShardState shard)
    {
        x.Reply.Array(1);
        x.Reply.Integer(shard.Definitions.Version);
    }

    private static void AbandonSealedCopy(ref Execution x, ShardState shard)
    {
        if (shard.Incoming is { } move && move.Source == x.Integer(2))
            x.Log.Shard = shard with { Incoming = move with { IsSealed = false } };
        Run<ShardAbandon>(ref x);
    }

    private static void KeepAnySealedCopy(ref Execution x, ShardState shard)
    {
        if (shard.Incoming is { IsSealed: true } move && move.Source == x.Integer(2)) ShardOwn.TakeSlots(ref x, shard, x.Integer(5));
        Run<ShardAbandon>(ref x);
    }

    private static void OfferAnyVersion(ref Execution x, ShardState shard)
    {
        if (!shard.HasDefinitions && x.Integer(2) < shard.Definitions.Offered) x.Log.Shard = shard with { Definitions = default };
        Run<ShardOffer>(ref x);
    }

    private static void RunWithoutLimit<T>(ref Execution x, ShardState shard)
        where T : Operation
    {
        x.Log.Gate = null;
        Run<T>(ref x);
    }

    private static void LearnWithoutSuspending(ref Execution x, ShardState shard)
    {
        Run<ShardLearn>(ref x);
        x.Log.Shard = x.Log.Shard! with { IsSuspended = shard.IsSuspended };
    }

    private static void Run<T>(ref Execution x)
        where T : Operation => OperationTable.Get<T>().Run(ref x);

    private static Mutant Replacing(params AlteredCommand[] variants) =>
        Mutant.None with { Operations = AlteredCommand.Replacing(variants) };

    /// <summary>Returns a command that behaves differently at a shard, or marks other keys.</summary>
    private static AlteredCommand Variant<T>(Behaviour behaviour, KeySpec? keys = null)
        where T : Operation
    {
        return new AlteredCommand(OperationTable.Get<T>(), RunAtShard, keys);

        void RunAtShard(ref Execution x, Operation original)
        {
            if (x.Log.Shard is { } shard) behaviour(ref x, shard);
            else original.Run(ref x);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_bySlot")]
    private static extern ref Dictionary<int, Dictionary<KeyName, WriteKind>> WritesOf(WriteTracker tracker);
}
