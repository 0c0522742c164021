using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic;

/// <summary>
/// A command whose first argument is the key of a filter or a sketch. It runs on a <see cref="SparseDraft"/>, whose changes are stored
/// once the budget has admitted all of its work.
/// </summary>
internal abstract class SparseOperation(int code, string group, string line, string summary, CommandFlags flags, KeySpec? keys = null)
    : Operation(code, group, line, summary, flags, keys ?? KeySpec.One)
{
    protected const CommandFlags Reads = CommandFlags.ReadOnly | CommandFlags.ConstantCost;
    protected const CommandFlags Adds = CommandFlags.Write | CommandFlags.DenyOutOfMemory;
    protected const CommandFlags Creates = CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast;
    protected const CommandFlags Merges = Adds | CommandFlags.MovableKeys;

    /// <summary>The keys of <c>destination numkeys source [source ...]</c>.</summary>
    protected static KeySpec MergedKeys => new(3, 0, 1, CountAt: 2) { Destination = 1 };

    protected SparseType Type { get; } = (SparseType)DataTypeTable.FindGroup(group)!.Value.Type;

    /// <summary>The error for an absent key; null if the command runs on an empty draft.</summary>
    protected abstract string? MissingError { get; }

    /// <summary>The error for a key of another type; null for a read that treats such a key as absent.</summary>
    protected virtual string? WrongTypeError => Errors.WrongType;

    internal sealed override void Run(ref Execution x)
    {
        if (!Is(CommandFlags.Write))
        {
            RunOn(ref x, x.Find(x[1]));
            return;
        }

        var target = x.LookupForWrite(x[1]);
        var replyStart = x.Reply.Length;
        if (RunOn(ref x, target.Item) is not { IsChanged: true } draft) return;
        if (draft.NewHeader is { } header && !x.MayGrow(target.Item, Type.MemoryOf(header)))
        {
            x.Reply.Truncate(replyStart);
            x.Reply.Error(MemoryErrors.HardLimit);
            return;
        }

        // A small value is a copy of its record, which a rollback restores.
        var undoLog = x.Log.Databases.UndoLog;
        var isJournaled = undoLog.IsRecording && target.Item is CollectionItem { Header: not { Fits: true } };
        var writer = new SparseWriter(draft.Stored, x.Keyspace.WriterFor(target, isJournaled), isJournaled);
        var elements = draft.Apply(writer);
        x.WriteCharged(target, Type.Code, elements, Type.IndexOf(elements), draft.CopiedBytes);
        if (!isJournaled) return;

        // A rollback runs backwards, so it restores the bytes before it lets readers see the old item again.
        undoLog.Record(writer.RollBack);
        undoLog.Reserve(writer.JournalBytes + (x.Features.ChargesTemporaryMemory ? SparseWriter.OwnBytes : 0));
    }

    /// <summary>Writes a name and a number of an INFO command's map.</summary>
    protected static void WriteField(ReplyWriter reply, ReadOnlySpan<byte> name, long value)
    {
        reply.SimpleString(name);
        reply.Integer(value);
    }

    /// <summary>Creates an empty value and replies OK, unless the key exists.</summary>
    protected static void Create(ReplyWriter reply, SparseDraft draft, byte[] header, string existsError)
    {
        if (draft.Exists)
        {
            reply.Error(existsError);
            return;
        }

        draft.PutHeader(header);
        reply.Ok();
    }

    /// <summary>Executes the command and writes its reply, unless the draft is exhausted.</summary>
    protected abstract void Run(ref Execution x, SparseDraft draft);

    /// <summary>Gets the sources of a merge. Returns false after an error reply or a refusal.</summary>
    /// <param name="missingError">The error for an absent source.</param>
    protected bool TryFindSources(ref Execution x, string missingError, out SparseValue[] sources)
    {
        sources = new SparseValue[x.Integer(2)];
        var copies = default(CopiedItems);
        for (var i = 0; i < sources.Length; i++)
        {
            if (!copies.TryFind(ref x, x[3 + i], out var item)) return false;
            if (item is not CollectionItem source || source.Type != Type.Code)
            {
                x.Reply.Error(item is null ? missingError : Errors.WrongType);
                return false;
            }

            sources[i] = new SparseValue(source.Elements);
        }

        return true;
    }

    /// <summary>Returns the draft; null if the command has failed or is over its budget.</summary>
    private SparseDraft? RunOn(ref Execution x, Item? item)
    {
        var own = item?.Type == Type.Code ? item as CollectionItem : null;
        if (own is null && ((item is null ? null : WrongTypeError) ?? MissingError) is { } error)
        {
            x.Reply.Error(error);
            return null;
        }

        var stored = new SparseValue(own?.Elements ?? default);
        var draft = new SparseDraft(stored, x.Budget.ElementsLeft, x.Budget.MemoryLeft, x.Budget.HeapLeft);
        var replyStart = x.Reply.Length;
        Run(ref x, draft);
        if (draft.TrySettle(ref x.Budget)) return draft;

        // Without its reply, the command may be within its budget again.
        if (x.Features.ChargesTemporaryMemory && (x.Budget.IsOutOfMemory || x.Reply.IsTooLong)) x.Budget.RefuseForMemory();
        else if (x.Features.ChargesTemporaryMemory) x.Budget.RefuseAsTooLarge();
        x.Reply.Truncate(replyStart);
        return null;
    }
}
