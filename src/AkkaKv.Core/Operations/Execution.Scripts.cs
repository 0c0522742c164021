using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <content>
/// Atomic scopes and scripts. Scripts and functions are stored in hashes of a database that clients cannot select, so snapshots include
/// them and changes to them can be rolled back.
/// </content>
internal ref partial struct Execution
{
    /// <summary>
    /// Creates the execution of a command that a script calls. It has the time and the permissions of the script's own command.
    /// </summary>
    public Execution(ScriptContext context, Operation operation, RequestArguments arguments, ReplyWriter reply)
    {
        _apply = context.Apply;
        _read = context.Read;
        _store = _apply?.Databases.First;
        _events = _apply?.Databases.Notifier is { HasListeners: true } notifier ? notifier : null;
        _workEnd = context.WorkLeft;
        _scriptSeed = context.Random.NextBelow(long.MaxValue);
        Reply = reply;
        Enter(new OperationFrame(operation, arguments, context.ValueBytesMax, context.Database));
    }

    /// <summary>
    /// Begins a scope that takes effect completely or not at all. <see cref="IsOverBudget"/> becomes true when the scope exceeds its
    /// budget.
    /// </summary>
    public AtomicScope BeginAtomic()
    {
        var scope = new AtomicScope(
            Reply.Length, _workEnd, _apply?.Databases.Notifier.Position ?? default, _store?.UndoLog.Begin() ?? default, _apply?.Users,
            _apply?.Settings);
        _workEnd = Math.Min(_workEnd, Work + AtomicWorkMax);
        return scope;
    }

    /// <summary>
    /// Ends an atomic scope. If the scope exceeded its budget, its changes and replies are rolled back and the result is false.
    /// </summary>
    /// <param name="scope">The result of <see cref="BeginAtomic"/>.</param>
    /// <param name="rollsBack">True to roll back in any case.</param>
    public bool EndAtomic(in AtomicScope scope, bool rollsBack = false)
    {
        rollsBack |= IsOverBudget;
        if (_apply?.LargeBudget is { } large) large.IsOutOfMemory = large.WouldExceedMemory(Reply.Length);
        _workEnd = scope.OuterWorkEnd;
        _store?.UndoLog.End(scope.Undo, rollsBack: rollsBack);
        if (!rollsBack) return true;
        _apply?.Users = scope.Users;
        _apply?.Settings = scope.Settings!;
        _apply?.Databases.Notifier.RollBack(scope.Events);
        Reply.Truncate(scope.Begin);
        return false;
    }

    /// <summary>The work budget of an atomic scope. It is small on an event loop, where other clients wait.</summary>
    public readonly long AtomicWorkMax =>
        _apply?.AtomicWorkMax ?? (BlocksOthers ? ReadSet.InlineBytesMax : Limits.TransactionWorkBytesMax);

    /// <summary>The work that is left in the budget of the current atomic scope.</summary>
    public readonly long WorkLeft => Math.Max(0, Math.Min(_workEnd - Work, _replyEnd - Reply.Length));

    /// <summary>True if a script has called the command.</summary>
    public readonly bool IsInScript => _scriptSeed is not null;

    /// <summary>The engine for scripts in the log.</summary>
    public readonly ScriptEngine Scripts => _apply!.Databases.Scripts;

    /// <summary>The engines for read-only scripts outside the log.</summary>
    public readonly ScriptEnginePool ReadOnlyEngines => _read.State!.ReadingEngines;

    /// <summary>Charges work that is not a read or write of data, in the units of <see cref="Work"/>.</summary>
    public void ChargeBytes(long bytes) => _charged += bytes;

    /// <summary>Is notified of the keys that a script or transaction reads; may be null.</summary>
    public readonly IReadObserver? Observer => _read.Inputs.Observer ?? _events?.Origin?.Observer;

    /// <summary>Copies what the commands of a script need from this execution.</summary>
    public readonly void CopyTo(ScriptContext context)
    {
        context.Apply = _apply;
        context.Read = _read.ForScriptCalls();
        (context.Now, context.Time) = (Now, null);
        context.ClusterRules = ClusterRules;
        context.Random = new DeterministicRandom(RandomSeed);
        context.Database = Database;
        context.ValueBytesMax = ValueBytesMax;
        context.MayWriteAnyKey = MayWriteAnyKey;
        context.Caller = Caller;
        context.Observer = Observer;
    }

    /// <summary>Returns one of the hashes of <see cref="ScriptStore"/>.</summary>
    public readonly HashValue GetScriptTable(ReadOnlySpan<byte> name)
    {
        var item = _apply?.Databases.Open(Databases.ScriptDatabase).LookupForWrite(name, Now).Item
            ?? _read.State?.Find(name, Databases.ScriptDatabase);
        return HashValue.Of((item as CollectionItem)?.Elements ?? default, null, Now);
    }

    /// <summary>Replaces one of the hashes of <see cref="ScriptStore"/>.</summary>
    public void SetScriptTable(ReadOnlySpan<byte> name, HashValue content)
    {
        _charged += Limits.ElementWriteBytes;
        var store = _apply!.Databases.Open(Databases.ScriptDatabase);
        var target = store.LookupForWrite(name, Now);
        if (!content.IsEmpty) store.Write(target, ItemType.Hash, content.Elements, null, Index, Item.NoExpiry, isChange: false);
        else if (target.Item is not null) store.Remove(target.Item);
    }
}

/// <summary>The state to which an atomic scope is rolled back.</summary>
/// <param name="Begin">The offset at which the scope's reply begins.</param>
/// <param name="OuterWorkEnd">The work limit of the enclosing scope.</param>
/// <param name="Events">The position in the buffered events and messages.</param>
/// <param name="Undo">The position in the undo log.</param>
/// <param name="Users">The users and their permissions.</param>
/// <param name="Settings">The cluster's settings; null outside the log.</param>
internal readonly record struct AtomicScope(
    int Begin, long OuterWorkEnd, ChangeNotifier.NotificationOffset Events, UndoLog.UndoScope Undo, UserList? Users,
    ClusterSettings? Settings);
