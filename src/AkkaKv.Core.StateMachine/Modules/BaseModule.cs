using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Core.Modules;

/// <summary>The state machine's own commands, which belong to no data type.</summary>
internal sealed class BaseModule : Module
{
    public override Operation[] CreateOperations() =>
    [
        // Databases, users, sessions, staging and the settings of the cluster
        new CloseSession(), new DbSize(), new DeleteUser(), new EvictIfUnchanged(), new ExpireIfUnchanged(), new ExpireStaging(),
        new FlushAll(), new FlushDb(), new LargeCommand(), new LoadUsers(), new MemoryUsage(), new OpenSession(), new RaiseLevel(),
        new RecordBackup(), new SetClusterSettings(), new SetMemoryLimits(), new SetClockLead(),
        new SetUser(), new StageAppend(), new StageBegin(),
        new StageCommit(), new StageEnd(), new StageRenew(), new SwapDb(), new UploadChunk(), new UploadCommit(),

        // Transactions
        new QueuedPublish(), new Transaction(),

        // Scripts and functions
        new Eval(), new EvalRo(), new EvalSha(), new EvalShaRo(), new FCall(), new FCallRo(), new FunctionDelete(), new FunctionDump(),
        new FunctionFlush(), new FunctionList(), new FunctionLoad(), new FunctionRestore(), new FunctionStats(), new ScriptExists(),
        new ScriptFlush(), new ScriptInContext(), new ScriptLimit(), new ScriptLoad(), new ScriptOnAnyKeys(), new ScriptShow(),
        new CachedScriptLoad(),

        // Shards
        new ShardAbandon(), new ShardAbort(), new ShardAdd(), new ShardAppend(), new ShardCancel(), new ShardConfigure(), new ShardCreate(),
        new ShardDefer(), new ShardDefine(), new ShardDescribe(), new ShardDiscard(), new ShardDissolve(), new ShardExport(),
        new ShardFinish(), new ShardFreeze(), new ShardImport(), new ShardJoin(), new ShardLearn(), new ShardLeave(), new ShardLevel(),
        new ShardMove(), new ShardOffer(), new ShardOwn(), new ShardPurge(), new ShardReached(), new ShardRebalance(),
        new ShardRecipients(),
        new ShardRelease(), new ShardRemove(), new ShardReplace(), new ShardSeal(), new ShardShare(), new ShardStop(), new ShardTakeOver(),
        new ShardVersion(),
    ];
}
