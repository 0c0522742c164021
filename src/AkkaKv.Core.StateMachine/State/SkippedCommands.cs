using System.IO.Hashing;
using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.State;

/// <summary>Sees a command that a replay leaves out. That of an upload is the uploaded command.</summary>
/// <param name="isRetry">True if the command is left out only because it repeats an earlier one.</param>
internal delegate void SkipObserver(CommandPosition position, in OperationFrame command, bool isRetry);

/// <summary>
/// The commands that one offline replay leaves out. Each fails with <see cref="Error"/> in place of running, so the rest of its request
/// runs, and its session rejects a second copy of the request (rule R9). The result differs from that of the log, so only a new cluster may
/// continue from it.
/// </summary>
/// <param name="skipsRetries">True to leave out every later command that equals a skipped one, or that calls the same script.</param>
internal class SkippedCommands(bool skipsRetries, SkipObserver observer)
{
    public const string Error = "ERR the command was left out by a recovery";

    private readonly List<CommandPosition> _positions = [];
    private readonly List<UInt128> _digests = [];
    private readonly XxHash128 _hash = new();

    /// <summary>Later entries depend on what servers log for themselves, such as sessions. A prefix is part of the next command.</summary>
    public static bool MaySkip(Operation operation) => !operation.IsInternal && operation is not LargeCommand;

    /// <summary>Lists the commands of an entry that may be skipped. A transaction is one command, because it is atomic.</summary>
    public static List<(CommandPosition Position, Operation Command)> ListCandidates(Entry entry, OperationReader reader)
    {
        var (candidates, number) = (new List<(CommandPosition, Operation)>(), 0);
        var payload = entry.Kind == EntryKind.Barrier ? [] : KeyValueState.RequestsOf(entry).Span;
        while (RequestCodec.TryRead(ref payload, out var request))
        {
            for (var commands = request.Commands; reader.TryRead(ref commands, out var command);)
            {
                if (MaySkip(command.Operation)) candidates.Add((new(entry.Index, number), command.Operation));
                number += 1 + command.Operation.InnerNumbersOf(command.Arguments);
            }
        }

        return candidates;
    }

    public void Add(CommandPosition position) => _positions.Add(position);

    /// <summary>Returns true if the command that is about to run must be left out.</summary>
    public virtual bool TrySkip(CommandPosition position, in OperationFrame command)
    {
        var isNamed = _positions.Contains(position);
        if (!MaySkip(command.Operation) || !(isNamed || (_digests.Count > 0 && _digests.Contains(DigestOf(command))))) return false;
        if (isNamed && skipsRetries) _digests.Add(DigestOf(command));
        observer(position, command, isRetry: !isNamed);
        return true;
    }

    private UInt128 DigestOf(in OperationFrame command)
    {
        _hash.Reset();
        Append(command);
        return _hash.GetCurrentHashAsUInt128();
    }

    /// <summary>An envelope and the conditions of a transaction differ between attempts, so only the commands in them count.</summary>
    private void Append(in OperationFrame command)
    {
        var wrapsOthers = false;
        foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments))
        {
            Append(inner);
            wrapsOthers = true;
        }

        if (wrapsOthers) return;

        // An application calls a faulty script with ever different keys, and each call would need a replay of its own.
        var count = command.Operation is ScriptOperation ? 2 : command.Arguments.Count;
        _hash.Append(MemoryMarshal.AsBytes<int>([command.Operation.Code, command.Database, count]));
        for (var i = 1; i < count; i++)
        {
            _hash.Append(MemoryMarshal.AsBytes<int>([command.Arguments[i].Length]));
            _hash.Append(command.Arguments[i]);
        }
    }
}
