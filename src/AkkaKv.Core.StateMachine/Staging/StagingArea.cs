using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Hidden databases that a client fills with a stream of records (<see cref="RecordKind"/>). The stream may be cut into chunks at any
/// byte. Nothing expires in an area, and nothing is evicted from it.
/// </summary>
internal sealed class StagingArea(long id, StagingMode mode, Databases databases)
{
    private readonly ItemLoader _items = new(databases);

    public StagingArea(AreaImage image, Databases databases)
        : this(image.Id, image.Mode, databases)
    {
        Deadline = image.Deadline;
        Offset = image.Offset;
        Checksum = image.Checksum;
        _items = new ItemLoader(databases) { Open = image.OpenItem };
    }

    /// <summary>The number that the owner chose for the area.</summary>
    public long Id => id;

    public StagingMode Mode => mode;

    public Databases Databases => databases;

    /// <summary>The log time at which the area is dropped.</summary>
    public long Deadline { get; set; }

    /// <summary>The number of bytes of the stream that have been accepted.</summary>
    public long Offset { get; private set; }

    /// <summary>The CRC-32C of those bytes.</summary>
    public uint Checksum { get; private set; }

    /// <summary>The accepted bytes of a record that is not complete yet.</summary>
    public RecordBuffer Pending { get; } = new();

    /// <summary>False while the stream ends in the middle of a record or of a collection.</summary>
    public bool IsComplete => Pending.IsEmpty && _items.Open is null;

    public MemoryEstimate Memory => databases.Memory + Pending.MemoryBytes;

    public StateSize Size => databases.Size + StateSize.Dirty(Pending.MemoryBytes);

    /// <summary>
    /// Applies the next bytes of the stream. It stops after the record that uses up a budget of its command, or reaches the hard memory
    /// limit; <see cref="Offset"/> tells the owner where to continue. From level 6 it also stops before a command that is too large for
    /// that budget. If no byte precedes the command, it refuses the chunk, which then returns as a large command.
    /// </summary>
    /// <returns>The reason why a record is invalid, after which the area must be dropped; otherwise null.</returns>
    public string? Append(ref Execution x, scoped ReadOnlySpan<byte> chunk)
    {
        var rest = chunk;
        var end = x.Budget.Work + x.Budget.AtomicWorkMax;
        var (allowance, before) = (x.Log.Allowance, Memory.Bytes);
        while (!rest.IsEmpty && x.Budget.Work < end && x.Log.Allowance.GrowthBytes > 0 && !x.Log.Loads.IsUsedUp)
        {
            var untaken = rest;

            // Only a command can be refused, and then needs its parts again.
            var held = Pending.MayCompleteCommand(rest.Length) ? Pending.ToArray() : [];
            if (Pending.Take(ref rest, x.Features, allowance.StagedCopyBytes, out var record) is { } problem) return problem;
            if (record.Length > allowance.CommandBytes / 2) databases.Views.AbandonStagedParts();
            if (!record.IsEmpty && Apply(ref x, record) is { } invalid) return invalid;
            if (x.Budget.IsRefused)
            {
                foreach (var part in held) Pending.Add(part);
                rest = untaken;
                x.Budget.IsRefused = rest.Length == chunk.Length;
                break;
            }

            x.Log.Allowance = allowance with { GrowthBytes = allowance.GrowthBytes - Math.Max(0, Memory.Bytes - before) };
        }

        Offset += chunk.Length - rest.Length;
        Checksum = Crc32C.Append(Checksum, chunk[..^rest.Length]);
        return null;
    }

    public AreaImage ToImage() => new(Id, Mode, Deadline, Offset, Checksum, _items.Open);

    /// <summary>Returns one of the area's own system tables.</summary>
    public HashValue GetTable(SystemTable table) =>
        HashValue.Of((FindTable(table) as CollectionItem)?.Elements ?? default, null, timestamp: 0);

    /// <inheritdoc cref="IWholeState.FindTable"/>
    public Item? FindTable(SystemTable table) => databases.Find(Databases.SystemDatabase)?.LookupForWrite(table.Name, timestamp: 0).Item;

    private string? Apply(ref Execution x, scoped ReadOnlySpan<byte> record)
    {
        x.Budget.ChargeBytes(RecordFormat.RecordCost + record.Length);
        var kind = (RecordKind)record[0];
        var body = record[1..];
        var expectsElements = _items.Open is not null;
        if (expectsElements != (kind == RecordKind.Elements)) return "a collection has too many or too few elements";
        return kind switch
        {
            RecordKind.Item => _items.Begin(ref x, body),
            RecordKind.Elements => _items.Continue(ref x, body),
            RecordKind.Command => Execute(ref x, body),
            RecordKind.Library when x.Features.MergesCodeAtCommit => AddDefinition(ref x, kind, body),
            RecordKind.Index when x.Features.StagesIndexes => AddDefinition(ref x, kind, body),
            RecordKind.Patch when x.Features.HasPatches => ItemPatcher.Apply(ref x, databases, body),
            _ => $"record kind {record[0]} is unknown",
        };
    }

    private string? AddDefinition(ref Execution x, RecordKind kind, scoped ReadOnlySpan<byte> body)
    {
        using var reply = RecordedReplies.NewSingleReplyWriter();
        scoped var hidden = new Execution(x.Log.ForStaged(databases), reply);
        var problem = kind == RecordKind.Index
            ? ModuleTable.Definitions.Stage(ref hidden, body)
            : StagedScripts.AddLibrary(ref hidden, body);
        x.Budget.ChargeBytes(hidden.Budget.Work);
        return problem;
    }

    private string? Execute(ref Execution x, scoped ReadOnlySpan<byte> body)
    {
        const CommandFlags Forbidden = CommandFlags.ReadOnly | CommandFlags.Internal | CommandFlags.Composed | CommandFlags.Staging;

        // A command of a later level gets the same error on servers that know it and on servers that do not.
        if (!new OperationReader().TryRead(ref body, out var command) || !body.IsEmpty || !command.IsDecodableAt(x.Features)
            || command.Operation.Level > x.Features.Level || command.Operation.Is(Forbidden))
        {
            return "a record holds no write command";
        }

        var error = command.Operation.Validate(command.Arguments, Limits.KeyBytesMax, Limits.UploadedValueBytesMax, x.Features);
        if (error is null)
        {
            using var reply = RecordedReplies.NewSingleReplyWriter();
            var context = x.Log.ForStaged(databases);
            if (x.Features.StagesLargeCommands && x.Log.LargeLimits is { } limits)
                context.LargeBudget = new LargeCommandBudget(limits, databases.UndoLog);
            scoped var hidden = new Execution(context, reply) { MayWriteAnyKey = true };
            hidden.Enter(command);
            command.Operation.RunAt(x.Features, ref hidden);
            x.Budget.ChargeBytes(hidden.Budget.Work);
            if (context.LargeBudget is { } large && hidden.Budget.IsExceeded)
            {
                reply.Clear();
                reply.Error(large.Error);
            }
            else if (hidden.Budget.IsRefused)
            {
                if (x.Features.StagesLargeCommands) x.Budget.RefuseAsTooLarge();
                else reply.Error(LegacyErrors.StagedCommandTooLarge);
            }

            if (reply.Written.Span is not [(byte)'-', .. var message]) return null;
            error = BoundedText.Quote(message.TrimEnd("\r\n"u8));
        }

        var key = command.Operation.Keys.FirstIn(command.Arguments);
        var subject = key > 0 && key < command.Arguments.Count ? $" on key '{BoundedText.Quote(command.Arguments[key])}'" : "";
        return $"'{command.Operation.Name}'{subject} failed: {error}";
    }
}
