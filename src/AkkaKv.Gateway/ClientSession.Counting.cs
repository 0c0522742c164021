using System.Diagnostics;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.Figures;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The part of a session that counts what it does, and how long that takes. It looks at the clock when the client goes on to another
/// command, and when there is nothing more to do: of a row of the same, each took its share.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>Lists that are longer than usual are not kept.</summary>
    private const int UsualWrites = 64;

    private const double MicrosecondsOfSecond = 1e6;

    private readonly ClientLoop _loop;

    /// <summary>The commands of the run of writes, in their order.</summary>
    private readonly List<(Declaration Command, int Count)> _writes = [];

    /// <summary>Which of them the last error was about, and how many commands there are up to its end.</summary>
    private (int Index, int End) _failing = (-1, 0);

    /// <summary>What was answered since the last look at the clock, and how often.</summary>
    private Declaration? _answered;
    private int _answers;
    private long _since;

    /// <summary>The current command was counted: it is not in the run of writes.</summary>
    private bool _isCounted;

    /// <summary>The current command cannot be tried.</summary>
    private bool _isRefused;

    /// <summary>Keys that the current command has looked for, and found.</summary>
    private (int Sought, int Found) _keys;
    private int _hits;
    private int _misses;

    /// <summary>The first error since the last look at the clock, for who traces commands.</summary>
    private string? _error;

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public long CommandsServed { get; private set; }

    /// <summary>The current command has its reply.</summary>
    private void CountAnswer()
    {
        var reply = Replies.From(_mark).Span;
        if (!reply.IsEmpty && reply[0] == (byte)'-')
            CountError(_current!, reply, _isRefused);
        (_answered, _isCounted) = (_current, true);
        _answers++;
        _hits += _keys.Found;
        _misses += _keys.Sought - _keys.Found;
        _keys = default;
    }

    /// <summary>Looks at the clock: what was answered took until now.</summary>
    private void CountTime()
    {
        if (_answers == 0)
            return;
        var (now, answers) = (Stopwatch.GetTimestamp(), _answers);
        if (CommandActivities.AreWanted)
            Trace(_answered!.Name, answers);
        var ticks = now - _since;
        (_since, _answers) = (now, 0);
        _loop.Figures.Of(_answered!).Add(answers, ticks);
        if (answers == 1 && _current == _answered)
            NoteIfSlow(ticks, _current!, CurrentArguments);
    }

    /// <summary>The run of writes is answered: all waited for the same, and each took its share.</summary>
    /// <param name="submitted">What was submitted.</param>
    private void CountRun(ReadOnlyMemory<byte> submitted)
    {
        if (!_run.IsEmpty)
            return;
        var (now, count) = (Stopwatch.GetTimestamp(), 0);
        foreach (var write in _writes)
            count += write.Count;
        var share = (now - _since) / Math.Max(1, count);
        foreach (var write in _writes)
            _loop.Figures.Of(write.Command).Add(write.Count, share * write.Count);
        if (CommandActivities.AreWanted && count > 0)
            Trace(_writes.Count == 1 ? _writes[0].Command.Name : "", count);
        _since = now;
        _failing = (-1, 0);
        _writes.Clear();
        if (_writes.Capacity > UsualWrites)
            _writes.Capacity = 0;
        if (IsSlow(share))
            NoteSlowRun(share, submitted.Span);
    }

    /// <param name="name">Of the command; "" for different ones.</param>
    private void Trace(string name, int count)
    {
        var words = (count > 1 ? $"PIPELINE {name}" : name).TrimEnd().ToUpperInvariant().Replace('|', ' ');
        CommandActivities.Add(words, count, _error, _since, Client, _call.Trace);
        _error = null;
    }

    private void NoteSlowRun(long share, ReadOnlySpan<byte> submitted)
    {
        var reader = new OperationReader();
        while (reader.TryRead(ref submitted, out var command))
        {
            if (command.Operation is ScriptEnvelope)
                command = ScriptEnvelope.ScriptIn(command.Arguments);
            NoteIfSlow(share, command.Operation is Transaction ? CommandTable.Exec : command.Operation, command.Arguments);
        }
    }

    /// <summary>The current command has joined the run of writes.</summary>
    private void CountWrite(Declaration command)
    {
        if (_writes.Count > 0 && _writes[^1].Command == command)
            _writes[^1] = (command, _writes[^1].Count + 1);
        else
            _writes.Add((command, 1));
    }

    /// <summary>A command of the run of writes has failed.</summary>
    /// <param name="place">Its place in the run.</param>
    private void CountError(int place, ReadOnlySpan<byte> error, bool isRefused)
    {
        if (IsAwaiting)
            return; // It is not the answer yet.
        while (place >= _failing.End && _failing.Index + 1 < _writes.Count)
            _failing = (_failing.Index + 1, _failing.End + _writes[_failing.Index + 1].Count);
        if (_failing.Index >= 0)
            CountError(_writes[_failing.Index].Command, error, isRefused);
    }

    /// <summary>A read that went with the run of writes; of what it found nothing but its reply is known.</summary>
    private void CountSearch(bool hasFound)
    {
        if (hasFound) _hits++;
        else _misses++;
    }

    private void CountError(Declaration command, ReadOnlySpan<byte> error, bool isRefused)
    {
        if (CommandActivities.AreWanted)
            _error ??= Encoding.ASCII.GetString(error[1..Math.Max(1, error.IndexOfAny(" \r"u8))]);
        _loop.Figures.Of(command).AddError(isRefused);
        Gateway.Figures.CountError(error);
    }

    /// <summary>Adds what was done in this turn to the loop's figures. On its thread.</summary>
    private void CountTurn()
    {
        if (_commandsServed == 0)
            return;
        var figures = _loop.Figures;
        figures.Commands += _commandsServed;
        figures.Hits += _hits;
        figures.Misses += _misses;
        CommandsServed += _commandsServed;
        _commandsServed = _hits = _misses = 0;
    }

    private bool IsSlow(long ticks) => Gateway.SlowLog.IsSlow(ticks * MicrosecondsOfSecond / Stopwatch.Frequency)
        || Gateway.Latency.IsLong(ticks * 1000.0 / Stopwatch.Frequency);

    private void NoteIfSlow(long ticks, Declaration command, RequestArguments arguments)
    {
        if (!IsSlow(ticks))
            return;
        var (microseconds, time) = (ticks * MicrosecondsOfSecond / Stopwatch.Frequency, Gateway.View.UnixMicroseconds / 1_000_000);
        Gateway.Latency.Note(time, microseconds / 1000);
        if (Gateway.SlowLog.IsSlow(microseconds))
            Gateway.SlowLog.Add(time, microseconds, command, arguments, Client);
    }
}
