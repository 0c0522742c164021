using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The commands that the client's server executes itself among the reads of a <see cref="PinnedTransaction"/>.</summary>
internal interface IInterleavedCommands
{
    int Count { get; }

    /// <summary>Executes the commands that directly follow this many reads, and writes their replies.</summary>
    void RunAfter(int reads);
}

/// <summary>
/// The keys and indexes that the commands of a read-only transaction name, looked up at one instant (rule R21). The commands then run on
/// any thread and for any time, without delaying a write. Pinning takes longer than a simple read, so it serves only queries.
/// </summary>
internal sealed class PinnedTransaction : IPinnedRead
{
    /// <summary>Looking up this many keys takes about as long as an ordinary command may. It may happen on the replica's thread.</summary>
    public const int LookupsMax = Limits.KeyArgumentsMax;

    /// <summary>Decoding commands of this many bytes takes about as long as an ordinary command may.</summary>
    public const int BytesMax = Limits.TransactionWorkBytesMax;

    private readonly byte[] _commands;
    private readonly long _now;
    private readonly SlowRead? _slowRead;

    /// <summary>One for each command; null for one with invalid arguments.</summary>
    private readonly List<ReadSet?> _readSets = [];

    /// <summary>By the names that the commands use. Queries share a snapshot, because each one collects the replaced documents.</summary>
    private readonly Dictionary<string, IndexSnapshot> _indexes = [];

    /// <summary>Looks up the keys. The caller ensures that the state may be read now.</summary>
    /// <param name="commands">Encoded reads, each of which has a number of <see cref="LookupsOf"/>.</param>
    /// <param name="now">The current time in Unix milliseconds.</param>
    public PinnedTransaction(byte[] commands, KeyValueState state, long now, LoadedValues? values = null)
    {
        (_commands, _now) = (commands, now);
        var reader = new OperationReader();
        ReadOnlySpan<byte> rest = commands;
        while (AwaitedIndex is null && reader.TryRead(ref rest, out var command))
            _readSets.Add(command.Operation.CheckAt(Features.Current, command.Arguments) is null ? LookUp(command, state, values) : null);
        if (AwaitedIndex is null) _slowRead = ReadSet.PinAll([.. _readSets.OfType<ReadSet>()], state);
    }

    public bool IsSlow { get; private set; }

    /// <summary>The name of an index for which a query must wait; null if the transaction can run.</summary>
    public byte[]? AwaitedIndex { get; private set; }

    /// <summary>Returns the number of lookups that pinning a read takes; null if what it reads is not known in advance.</summary>
    public static int? LookupsOf(Operation operation, RequestArguments arguments) =>
        operation is IndexRead ? 1
        : ReadSet.NamesItsKeys(operation) ? Math.Max(1, operation.Keys.LastIn(arguments) - operation.Keys.FirstIn(arguments) + 1)
        : null;

    /// <summary>Executes the commands within the limits of one read. Beyond them, the reply is an error.</summary>
    public ExceededLimit Read(ReplyWriter reply, in ReadEnvironment environment, IInterleavedCommands? others = null)
    {
        var inputs = environment with { Now = _now, Reader = _slowRead };
        var begin = reply.Length;
        var reader = new OperationReader();
        var x = new Execution(new ReadContext(inputs, item: null), default, reply);
        ReadOnlySpan<byte> rest = _commands;
        reply.Array(_readSets.Count + (others?.Count ?? 0));
        for (var i = 0; !x.Budget.IsExceeded && reader.TryRead(ref rest, out var command); i++)
        {
            others?.RunAfter(i);
            var operation = command.Operation;
            if (_readSets[i] is not { } readSet)
            {
                reply.Error(operation.CheckAt(Features.Current, command.Arguments)!);
                continue;
            }

            x.Enter(command, new ReadContext(inputs, readSet) { CountsAsAccess = operation.CountsAsAccessIn(inputs) });
            readSet.Run(operation, ref x);
        }

        others?.RunAfter(_readSets.Count);
        return x.Budget.CompleteRead(begin);
    }

    public void Dispose()
    {
        _slowRead?.Dispose();
        foreach (var index in _indexes.Values) index.Dispose();
    }

    private ReadSet LookUp(in OperationFrame command, KeyValueState state, LoadedValues? values)
    {
        var index = command.Operation is IndexRead read ? Open(read, command, state) : null;
        var readSet = ReadSet.InTransaction(command, state, index, values);
        IsSlow |= readSet.IsSlow || command.Operation.IsExpensiveRead(command.Arguments);
        return readSet;
    }

    private IndexSnapshot Open(IndexRead read, in OperationFrame command, KeyValueState state)
    {
        var name = command.Arguments[1];
        var key = BoundedText.KeyOf(name);
        if (!_indexes.TryGetValue(key, out var index)) _indexes[key] = index = IndexSnapshot.Open(state, name);
        if (read.MustWaitFor(index)) AwaitedIndex = name.ToArray();
        return index;
    }
}
