using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Hosting.Tests;

/// <summary>A state that a test can look at in the middle of a command, as another thread would.</summary>
internal sealed class SampledLog : IResultSink
{
    private const long Session = 1;

    public SampledLog() => Apply(static writer => writer.OpenSession(default, incarnation: 1), session: 0);

    public KeyValueState State { get; } = new(new ClusterId(Guid.NewGuid()));

    public void Apply(Action<OperationWriter> write, long session = Session)
    {
        var (writer, payload, index) = (new OperationWriter(), new ArrayBufferWriter<byte>(), State.AppliedIndex.Next);
        write(writer);
        RequestCodec.Write(payload, session, sequence: index.Value, low: index.Value, writer.Count, writer.Written);
        var entry = new Entry(new LogPosition(new Epoch(1, 0, 1), index), timestamp: 1, EntryKind.Requests, payload.WrittenMemory);
        State.MarkPending(entry);
        State.Apply(entry, this);
    }

    /// <summary>Applies a SET, and calls an action while that is the running step.</summary>
    /// <param name="large">The limits that make it a large command; null for an ordinary one.</param>
    /// <param name="script">A script that runs instead, and sets the same key.</param>
    public void During(Action action, LargeCommandLimits? large = null, string? script = null)
    {
        var listener = new Listener(action);
        (State.Feed ??= new ChangeFeed()).Add(listener);
        Apply(writer =>
        {
            if (large is { } limits)
                LargeCommand.Write(writer, limits);
            writer.Add(script is null ? ["SET", "key", "value"] : ["EVAL", script, "2", "key", "other"]);
        });
        Assert.False(listener.IsListening);
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
        Assert.Equal(RequestOutcome.Executed, outcome);

    private sealed class Listener(Action action) : IChangeListener
    {
        public bool IsListening { get; private set; } = true;

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent)
        {
            if (!key.SequenceEqual("key"u8))
                return false;
            if (IsListening)
                action();
            return IsListening = false;
        }

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
        }

        public void OnReplaced()
        {
        }
    }
}
