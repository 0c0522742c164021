using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Measures reads of the state machine and snapshot serialization.</summary>
[MemoryDiagnoser]
public class StateBenchmarks
{
    private static readonly byte[] CopyBuffer = new byte[1024];
    private static readonly ReplyWriter Replies = new();

    /// <summary>Copies the value, as a client session does.</summary>
    private static readonly Action<Item?> Copy = static item => item!.Value.CopyTo(CopyBuffer);

    private readonly byte[] _key = new byte[Dataset.KeyBytes];
    private readonly ArgumentRange[] _argumentRanges = [new(0, 0), new(0, Dataset.KeyBytes)];
    private readonly Operation _get = TestCommands.Find("GET");
    private KeyValueState _state = null!;
    private int _nextKey;
    private Item? _item;

    [GlobalSetup]
    public void Prepare()
    {
        _state = Entries.CreateState(out _, ref _nextKey);
        Dataset.WriteKey(_key, 0);
        _item = _state.Find(_key);
    }

    [Benchmark]
    public bool TryReadOne()
    {
        _nextKey = (_nextKey + 7919) % Entries.Keys;
        Dataset.WriteKey(_key, _nextKey);
        return _state.TryReadOne(_key, Copy, out _);
    }

    /// <summary>Executes GET on an item that has already been looked up, and writes the reply.</summary>
    [Benchmark]
    public int RunGet()
    {
        Replies.Clear();
        _get.Read(new RequestArguments(_key, _argumentRanges), _item, Replies, new ReadEnvironment(int.MaxValue));
        return Replies.Length;
    }

    /// <summary>Serializes a snapshot of all keys. The result is per snapshot.</summary>
    [Benchmark]
    public long WriteSnapshot()
    {
        using var capture = _state.OpenView();
        var writer = new SnapshotWriter(capture);
        var output = new ArrayBufferWriter<byte>(256 * 1024);
        while (writer.WriteNext(output))
            output.ResetWrittenCount();
        return writer.Length;
    }
}
