using System.Diagnostics;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Connections;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Command statistics. The clock is read only when the command type changes or the session runs out of work; consecutive commands of one
/// type share the elapsed time equally.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The capacity of <see cref="_writes"/> above which its memory is released after a batch.</summary>
    private const int RetainedWritesMax = 64;

    private const double MicrosecondsPerSecond = 1e6;

    private readonly ClientLoop _loop;

    /// <summary>The commands of the write batch in order, run-length encoded.</summary>
    private readonly List<(CommandSpec Command, int Count)> _writes = [];

    /// <summary>The element of <see cref="_writes"/> that had the last error, and the number of commands up to its end.</summary>
    private (int Index, int End) _failing = (-1, 0);

    /// <summary>The command that was completed since the clock was last read; <see cref="_completedCount"/> counts how often.</summary>
    private CommandSpec? _completed;
    private int _completedCount;
    private long _since;

    /// <summary>True if the current command has been counted, which means that it is not in the write batch.</summary>
    private bool _isCounted;

    /// <summary>True if the current command was rejected before execution.</summary>
    private bool _isRejected;

    /// <summary>The numbers of keys that the current command looked up and found.</summary>
    private (int LookedUp, int Found) _keys;
    private int _hits;
    private int _misses;

    /// <summary>The first error prefix since the clock was last read, for tracing.</summary>
    private string? _error;

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public long CommandsServed { get; private set; }

    /// <summary>Counts the current command, whose reply has been written.</summary>
    private void CountReply()
    {
        var reply = Replies.From(_replyStart).Span;
        if (!reply.IsEmpty && reply[0] == (byte)'-')
            CountError(_current!, reply, _isRejected);
        (_completed, _isCounted) = (_current, true);
        _completedCount++;
        _hits += _keys.Found;
        _misses += _keys.LookedUp - _keys.Found;
        _keys = default;
    }

    /// <summary>Reads the clock and attributes the elapsed time to the commands completed since the last reading.</summary>
    private void CountTime()
    {
        if (_completedCount == 0)
            return;
        var (now, count) = (Stopwatch.GetTimestamp(), _completedCount);
        if (CommandActivities.HasListeners)
            Trace(_completed!.Name, count);
        var ticks = now - _since;
        (_since, _completedCount) = (now, 0);
        _loop.Statistics.Of(_completed!).Add(count, ticks);
        if (count == 1 && _current == _completed)
            RecordIfSlow(ticks, _current!, CurrentArguments);
    }

    /// <summary>Counts a completed write batch. Its commands share the elapsed time equally.</summary>
    /// <param name="submitted">The encoded commands.</param>
    private void CountBatch(ReadOnlyMemory<byte> submitted)
    {
        if (!_batch.IsEmpty)
            return;
        var (now, count) = (Stopwatch.GetTimestamp(), 0);
        foreach (var write in _writes)
            count += write.Count;
        var share = (now - _since) / Math.Max(1, count);
        foreach (var write in _writes)
            _loop.Statistics.Of(write.Command).Add(write.Count, share * write.Count);
        if (CommandActivities.HasListeners && count > 0)
            Trace(_writes.Count == 1 ? _writes[0].Command.Name : "", count);
        _since = now;
        _failing = (-1, 0);
        _writes.Clear();
        if (_writes.Capacity > RetainedWritesMax)
            _writes.Capacity = 0;
        if (IsSlow(share))
            RecordSlowBatch(share, submitted.Span);
    }

    /// <summary>Emits a tracing activity.</summary>
    /// <param name="name">The command name; "" for a mix of commands.</param>
    private void Trace(string name, int count)
    {
        var operationName = (count > 1 ? $"PIPELINE {name}" : name).TrimEnd().ToUpperInvariant().Replace('|', ' ');
        CommandActivities.Add(operationName, count, _error, _since, Client, _call.Trace);
        _error = null;
    }

    private void RecordSlowBatch(long share, ReadOnlySpan<byte> submitted)
    {
        var reader = new OperationReader();
        while (reader.TryRead(ref submitted, out var command))
        {
            if (command.Operation is ScriptEnvelope)
                command = ScriptEnvelope.ScriptIn(command.Arguments);
            RecordIfSlow(share, command.Operation is Transaction ? CommandTable.Exec : command.Operation, command.Arguments);
        }
    }

    /// <summary>Records that the current command has joined the write batch.</summary>
    private void CountWrite(CommandSpec command)
    {
        if (_writes.Count > 0 && _writes[^1].Command == command)
            _writes[^1] = (command, _writes[^1].Count + 1);
        else
            _writes.Add((command, 1));
    }

    /// <summary>Counts an error of a command in the write batch.</summary>
    /// <param name="index">The command's index in the batch.</param>
    private void CountError(int index, ReadOnlySpan<byte> error, bool isRejected)
    {
        if (IsBlocked)
            return; // An attempt of a blocked command is not its final reply.
        while (index >= _failing.End && _failing.Index + 1 < _writes.Count)
            _failing = (_failing.Index + 1, _failing.End + _writes[_failing.Index + 1].Count);
        if (_failing.Index >= 0)
            CountError(_writes[_failing.Index].Command, error, isRejected);
    }

    /// <summary>Counts a keyspace hit or miss for a read in the write batch. The outcome is inferred from the reply.</summary>
    private void CountLookup(bool hasFound)
    {
        if (hasFound) _hits++;
        else _misses++;
    }

    private void CountError(CommandSpec command, ReadOnlySpan<byte> error, bool isRejected)
    {
        if (CommandActivities.HasListeners)
            _error ??= Encoding.ASCII.GetString(error[1..Math.Max(1, error.IndexOfAny(" \r"u8))]);
        _loop.Statistics.Of(command).AddError(isRejected);
        Gateway.Statistics.CountError(error);
    }

    /// <summary>Adds the counts of this time slice to the loop's statistics. Runs on the loop's thread.</summary>
    private void CountTimeSlice()
    {
        if (_commandsServed == 0)
            return;
        var statistics = _loop.Statistics;
        statistics.Commands += _commandsServed;
        statistics.Hits += _hits;
        statistics.Misses += _misses;
        CommandsServed += _commandsServed;
        _commandsServed = _hits = _misses = 0;
    }

    private bool IsSlow(long ticks) => Gateway.SlowLog.IsSlow(ticks * MicrosecondsPerSecond / Stopwatch.Frequency)
        || Gateway.Latency.IsSpike(ticks * 1000.0 / Stopwatch.Frequency);

    private void RecordIfSlow(long ticks, CommandSpec command, RequestArguments arguments)
    {
        if (!IsSlow(ticks))
            return;
        var (microseconds, time) = (ticks * MicrosecondsPerSecond / Stopwatch.Frequency, Gateway.View.UnixMicroseconds / 1_000_000);
        Gateway.Latency.Record(time, microseconds / 1000);
        if (Gateway.SlowLog.IsSlow(microseconds))
            Gateway.SlowLog.Add(time, microseconds, command, arguments, Client);
    }
}
