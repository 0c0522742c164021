using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <content>
/// What takes effect as a whole or not at all. Scripts: what they are lent, and where they are kept. That is in hashes of a database that
/// no client can choose, so snapshots have them, and what changes them can be taken back.
/// </content>
internal ref partial struct Execution
{
    /// <summary>
    /// A command of a script. It may do what the script's own command may, at the same moment, and its reply is for the script.
    /// </summary>
    public Execution(ScriptLoan loan, Operation operation, RequestArguments arguments, ReplyWriter reply)
    {
        _databases = loan.Databases;
        _store = _databases?.First;
        _state = loan.State;
        _notes = loan.Notes;
        _replyEnd = _madeEnd = long.MaxValue;
        _workEnd = loan.WorkLeft;
        _chance = loan.Chances.Below(long.MaxValue);
        Index = loan.Index;
        Now = loan.Now;
        Level = loan.Level;
        Reply = reply;
        Enter(new OperationFrame(operation, arguments, loan.ValueBytesMax, loan.Database));
    }

    /// <summary>Begins what takes effect as a whole or not at all: <see cref="IsReplyTooLarge"/> says when it has done too much.</summary>
    public Whole BeginWhole()
    {
        var whole = new Whole(Reply.Length, _workEnd, _databases?.Notes.End ?? default, _store?.Changes.Begin() ?? default, Users);
        _workEnd = Math.Min(_workEnd, Work + WholeWorkMax);
        return whole;
    }

    /// <summary>Ends it. False when it has done too much: then it has changed nothing, and answered nothing.</summary>
    /// <param name="whole">What was begun.</param>
    /// <param name="isTooMuch">It has, in whatever other way.</param>
    public bool EndWhole(in Whole whole, bool isTooMuch = false)
    {
        isTooMuch |= IsReplyTooLarge;
        _workEnd = whole.OuterWorkEnd;
        _store?.Changes.End(whole.Changes, takesBack: isTooMuch);
        if (!isTooMuch) return true;
        Users = whole.Users;
        _databases?.Notes.TakeBack(whole.Notes);
        Reply.Truncate(whole.Begin);
        return false;
    }

    /// <summary>How much may be done as a whole, at most; that is little on a thread whose other clients wait.</summary>
    public readonly long WholeWorkMax =>
        _databases?.Budget.WholeWorkBytes ?? (OthersWait ? Findings.QuickBytesMax : Limits.TransactionWorkBytesMax);

    /// <summary>What is left to do of what takes effect as a whole.</summary>
    public readonly long WorkLeft => Math.Max(0, Math.Min(_workEnd - Work, _replyEnd - Reply.Length));

    /// <summary>Runs the scripts of the log.</summary>
    public readonly ScriptEngine Scripts => _databases!.Scripts;

    /// <summary>Run scripts outside the log.</summary>
    public readonly ReadingEngines Readers => _state!.ReadingEngines;

    /// <summary>Counts what was done outside the map, in bytes of values that could have been made meanwhile.</summary>
    public void Spend(long bytes) => _made += bytes;

    /// <summary>Learns what is read by the commands of this one; null for nobody.</summary>
    public readonly IReadObserver? Observer => _observer ?? _notes?.Origin?.Observer;

    /// <summary>What the commands of a script need.</summary>
    public readonly void Lend(ScriptLoan loan)
    {
        loan.Databases = _databases;
        loan.State = _state;
        loan.Notes = _notes;
        loan.Index = Index;
        loan.Now = Now;
        loan.Level = Level;
        loan.Chances = new Chances(Chance);
        loan.Database = Database;
        loan.ValueBytesMax = ValueBytesMax;
        loan.MayWriteAnyKey = MayWriteAnyKey;
        loan.Caller = Caller;
        loan.Observer = Observer;
    }

    /// <summary>What is kept under a name of <see cref="ScriptShelf"/>.</summary>
    public readonly HashValue OnShelf(ReadOnlySpan<byte> shelf)
    {
        var item = _databases?.Open(Databases.OfScripts).Aim(shelf, Now).Item ?? _state?.Find(shelf, Databases.OfScripts);
        return HashValue.Of((item as CollectionItem)?.Elements ?? default, null, Now);
    }

    /// <summary>Puts something else there.</summary>
    public void PutOnShelf(ReadOnlySpan<byte> shelf, HashValue content)
    {
        _made += Limits.ElementWriteBytes;
        var store = _databases!.Open(Databases.OfScripts);
        var target = store.Aim(shelf, Now);
        if (!content.IsEmpty) store.Write(target, ItemType.Hash, content.Elements, null, Index, Item.NoExpiry, isChange: false);
        else if (target.Item is not null) store.Remove(target.Item);
    }
}

/// <summary>What was there before something that takes effect as a whole or not at all.</summary>
/// <param name="Begin">Where its reply begins.</param>
/// <param name="OuterWorkEnd">How far the work may go of what it is a part of.</param>
/// <param name="Notes">What was noted of changes and messages.</param>
/// <param name="Changes">See <see cref="State.Changes.Begin"/>.</param>
/// <param name="Users">Who might do what.</param>
internal readonly record struct Whole(int Begin, long OuterWorkEnd, ChangeNotes.Place Notes, Changes.Start Changes, UserList? Users);
