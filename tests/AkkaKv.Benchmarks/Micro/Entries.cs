using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Builds log entries like a leader's, for the benchmarks that encode, store and apply them.</summary>
internal static class Entries
{
    /// <summary>The number of keys in the preloaded state.</summary>
    public const int Keys = 100_000;

    private const long FirstTimestamp = 1_700_000_000_000;

    /// <summary>The id of the first session that a state opens. Session 0 is reserved for the servers' own requests.</summary>
    private const long Session = 1;

    private static readonly Epoch Epoch = new(1, 0, 1);

    private static long _sequence;

    /// <summary>Creates an entry in which each request is one command. Values have 100 bytes.</summary>
    /// <param name="command">
    /// SET, or a command that adds to a collection. In the latter case the key is used as the field or member.
    /// </param>
    public static Entry Create(long index, int requests, ref int key, string command = "SET")
    {
        var commands = new OperationWriter();
        var payload = new ArrayBufferWriter<byte>(requests * (RequestCodec.HeaderBytes + 160));
        Span<byte> name = stackalloc byte[Dataset.KeyBytes];
        Span<byte> value = stackalloc byte[100];
        for (var i = 0; i < requests; i++)
        {
            Dataset.WriteKey(name, command is "SET" or "HSET" ? key++ % Keys : key++);
            Write(commands, command, name, value);
            _sequence++;
            RequestCodec.Write(payload, Session, _sequence, low: _sequence, 1, commands.Written);
            commands.Reset();
        }

        return Entry(index, payload);
    }

    /// <summary>Creates a state that holds <see cref="Keys"/> keys.</summary>
    public static KeyValueState CreateState(out long lastIndex, ref int key)
    {
        var state = new KeyValueState(new ClusterId(new Guid("c1c1c1c1-0000-4000-8000-00000000c1c1")));
        lastIndex = 1;
        Apply(state, OpenSession(lastIndex));
        while (key < Keys)
            Apply(state, Create(++lastIndex, 100, ref key));
        return state;
    }

    public static void Apply(KeyValueState state, Entry entry)
    {
        state.MarkPending(entry);
        state.Apply(entry, NullResultSink.Instance);
    }

    private static void Write(OperationWriter commands, string command, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        commands.Begin(TestCommands.Find(command), command switch { "XADD" => 4, "HSET" or "ZADD" => 3, _ => 2 });
        if (command != "SET")
            commands.Add("collection"u8);
        if (command == "XADD")
            commands.Add("*"u8);
        if (command == "ZADD")
            commands.Add(_sequence);
        if (command != "RPUSH")
            commands.Add(name);
        if (command is not ("SADD" or "ZADD"))
            commands.Add(value);
    }

    private static Entry OpenSession(long index)
    {
        var commands = new OperationWriter();
        var payload = new ArrayBufferWriter<byte>();
        commands.OpenSession(new ReplicaId(0), incarnation: 1);
        RequestCodec.Write(payload, 0, 0, 0, 1, commands.Written);
        return Entry(index, payload);
    }

    private static Entry Entry(long index, ArrayBufferWriter<byte> payload) =>
        new(new LogPosition(Epoch, new LogIndex(index)), FirstTimestamp + index, EntryKind.Requests, payload.WrittenMemory);

    private sealed class NullResultSink : IResultSink
    {
        public static readonly NullResultSink Instance = new();

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
        {
        }
    }
}
