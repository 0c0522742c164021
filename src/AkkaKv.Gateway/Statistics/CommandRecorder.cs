using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>
/// Records one client's commands in the statistics, the slow log and traces. The clock is read only when the command type changes or the
/// client runs out of work; consecutive commands of one type share the elapsed time equally. Used by the thread that owns the
/// <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class CommandRecorder(
    GatewaySettings settings, IReplicaView view, ServerStatistics serverStatistics, SlowLog slowLog, LatencyLog latency, ClientState client,
    RequestCursor requests, ILoopResources loop)
{
    /// <summary>The capacity of <see cref="_batched"/> above which its memory is released after a batch.</summary>
    private const int RetainedRunsMax = 64;

    private const double MicrosecondsPerSecond = 1e6;

    private readonly TimeProvider _time = settings.Time;

    /// <summary>The commands of the write batch in order, run-length encoded.</summary>
    private readonly List<(CommandSpec Command, int Count)> _batched = [];

    /// <summary>The element of <see cref="_batched"/> that had the last error, and the number of commands up to its end.</summary>
    private (int Index, int End) _failing = (-1, 0);

    /// <summary>The command that was completed since the clock was last read; <see cref="_completedCount"/> counts how often.</summary>
    private CommandSpec? _completed;
    private int _completedCount;
    private long _since;

    /// <summary>The counts that <see cref="Flush"/> has yet to publish.</summary>
    private (int Commands, int Hits, int Misses) _counts;

    /// <summary>The first error prefix since the clock was last read, for tracing.</summary>
    private string? _error;

    /// <summary>The time since the client last started or completed work.</summary>
    public TimeSpan IdleTime => _time.GetElapsedTime(_since);

    /// <summary>Excludes the time that has passed, which the client spent waiting, from the next command's latency.</summary>
    public void RestartClock() => _since = _time.GetTimestamp();

    /// <summary>Ends the current run of commands if the next one is of another type.</summary>
    public void BeginCommand(CommandSpec command)
    {
        if (command != _completed)
            CountTime();
    }

    /// <summary>Counts a command whose reply has been written.</summary>
    /// <param name="isRejected">True if the command was rejected before execution.</param>
    public void CountReply(CommandSpec command, ReadOnlySpan<byte> reply, bool isRejected, (int LookedUp, int Found) keys)
    {
        if (!reply.IsEmpty && reply[0] == (byte)'-')
            CountError(command, reply, isRejected);
        _completed = command;
        _completedCount++;
        _counts.Commands++;
        _counts.Hits += keys.Found;
        _counts.Misses += keys.LookedUp - keys.Found;
    }

    /// <summary>Reads the clock and attributes the elapsed time to the commands completed since the last reading.</summary>
    public void CountTime()
    {
        if (_completedCount == 0)
            return;
        var now = _time.GetTimestamp();
        var count = _completedCount;
        if (CommandActivities.HasListeners)
            Trace(_completed!.Name, count, null);
        var ticks = now - _since;
        _since = now;
        _completedCount = 0;
        loop.Statistics.Of(_completed!).Add(count, ticks);
        if (count == 1 && requests.Command == _completed)
            RecordIfSlow(ticks, _completed!, requests.Arguments);
    }

    /// <summary>Counts a command that has joined the write batch.</summary>
    public void CountBatched(CommandSpec command)
    {
        _counts.Commands++;
        if (_batched.Count > 0 && _batched[^1].Command == command)
            _batched[^1] = (command, _batched[^1].Count + 1);
        else
            _batched.Add((command, 1));
    }

    /// <summary>Counts an error of a command in the write batch. The attempt of a blocked command is not counted as part of one.</summary>
    /// <param name="index">The command's index in the batch.</param>
    public void CountBatchedError(int index, ReadOnlySpan<byte> error, bool isRejected)
    {
        while (index >= _failing.End && _failing.Index + 1 < _batched.Count)
            _failing = (_failing.Index + 1, _failing.End + _batched[_failing.Index + 1].Count);
        if (_failing.Index >= 0)
            CountError(_batched[_failing.Index].Command, error, isRejected);
    }

    /// <summary>Counts a keyspace hit or miss for a read in the write batch.</summary>
    public void CountBatchedLookup(bool hasFound)
    {
        if (hasFound)
            _counts.Hits++;
        else
            _counts.Misses++;
    }

    /// <summary>Counts a completed write batch. Its commands share the elapsed time equally.</summary>
    /// <param name="submitted">The encoded commands.</param>
    /// <param name="trace">See <see cref="ReplicaCall.Trace"/>.</param>
    public void CountBatch(ReadOnlySpan<byte> submitted, (EntryTimes Times, long RepliedAt)? trace)
    {
        var now = _time.GetTimestamp();
        var count = 0;
        foreach (var run in _batched)
            count += run.Count;
        var share = (now - _since) / Math.Max(1, count);
        foreach (var run in _batched)
            loop.Statistics.Of(run.Command).Add(run.Count, share * run.Count);
        if (CommandActivities.HasListeners && count > 0)
            Trace(_batched.Count == 1 ? _batched[0].Command.Name : "", count, trace);
        _since = now;
        _failing = (-1, 0);
        _batched.Clear();
        if (_batched.Capacity > RetainedRunsMax)
            _batched.Capacity = 0;
        if (IsSlow(share))
            RecordSlowBatch(share, submitted);
    }

    /// <summary>Adds the counts so far to the loop's statistics. Runs on the loop's thread.</summary>
    public void Flush()
    {
        if (_counts.Commands == 0)
            return;
        var statistics = loop.Statistics;
        statistics.Commands += _counts.Commands;
        statistics.Hits += _counts.Hits;
        statistics.Misses += _counts.Misses;
        client.CommandsServed += _counts.Commands;
        _counts = default;
    }

    /// <summary>Emits a tracing activity.</summary>
    /// <param name="name">The command name; "" for a mix of commands.</param>
    private void Trace(string name, int count, (EntryTimes Times, long RepliedAt)? write)
    {
        var operationName = (count > 1 ? $"PIPELINE {name}" : name).TrimEnd().ToUpperInvariant().Replace('|', ' ');
        CommandActivities.Add(operationName, count, _error, _time.GetElapsedTime(_since), client, write);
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

    private void CountError(CommandSpec command, ReadOnlySpan<byte> error, bool isRejected)
    {
        if (CommandActivities.HasListeners)
            _error ??= BoundedText.Ascii(error[1..Math.Max(1, error.IndexOfAny(" \r"u8))], BoundedText.QuotedBytesMax);
        loop.Statistics.Of(command).AddError(isRejected);
        serverStatistics.CountError(error);
    }

    private bool IsSlow(long ticks) => slowLog.IsSlow(ticks * MicrosecondsPerSecond / Stopwatch.Frequency)
        || latency.IsSpike(ticks * 1000.0 / Stopwatch.Frequency);

    private void RecordIfSlow(long ticks, CommandSpec command, RequestArguments arguments)
    {
        if (!IsSlow(ticks))
            return;
        var microseconds = ticks * MicrosecondsPerSecond / Stopwatch.Frequency;
        var time = view.UnixMicroseconds / 1_000_000;
        latency.Record(time, microseconds / 1000);
        if (slowLog.IsSlow(microseconds))
            slowLog.Add(time, microseconds, command, arguments, client);
    }
}
