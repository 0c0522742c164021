using System.Buffers;
using System.Diagnostics;
using System.Text;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>Drives a <see cref="CommandProcessor"/> on the test's thread, without a socket or an event loop. Waits take no time.</summary>
internal sealed class ProcessorClient : IClientConnection, ILoopResources, IDisposable
{
    /// <summary>Reused, because growing a new buffer for each large request causes many full collections.</summary>
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _wire;

    private readonly CommandProcessor _processor;
    private readonly SemaphoreSlim _resumed = new(0);
    private readonly ReplyReader _reader = new();
    private long _skippedMilliseconds;

    public ProcessorClient(GatewayContext gateway) =>
        _processor = new CommandProcessor(gateway, gateway.CreateClient(this, null, null), this);

    public ClientState State => _processor.Client;

    /// <summary>How often the processor has asked for the thread pool.</summary>
    public int ThreadPoolSteps { get; private set; }

    /// <summary>What a step of the processor has allocated.</summary>
    public AllocationPeak Allocations { get; } = new();

    /// <summary>Runs before each piece of work for the thread pool, where other clients can intervene.</summary>
    public Action? BeforeSlowWork { get; set; }

    /// <summary>Runs whenever the processor holds back its replies.</summary>
    public Action? OnHold { get; set; }

    /// <summary>If set, only the client's waits advance its clock from this time.</summary>
    public long? FrozenAt { get; set; }

    /// <inheritdoc cref="ProcessorWaits.IsDraining"/>
    public bool IsDraining { get => _processor.Waits.IsDraining; init => _processor.Waits.IsDraining = value; }

    public bool IsDisconnected => false;

    public ConnectionStatus Status => default;

    public long BacklogBytes => 0;

    public long Now => (FrozenAt ?? EventLoop.Clock) + _skippedMilliseconds;

    public LoopStatistics Statistics { get; } = new();

    public ReplyPool Replies { get; } = new();

    public Lookahead Lookahead { get; } = new();

    public void Signal(ClientSignals signals)
    {
        if (signals == ClientSignals.Resume)
            _resumed.Release();
    }

    /// <summary>Executes requests as one pipeline and returns all replies. Arguments are Latin-1 text.</summary>
    public List<RespValue> Execute(params IEnumerable<string[]> requests)
    {
        var wire = _wire ??= new();
        wire.ResetWrittenCount();
        foreach (var request in requests)
            RequestWriter.Write(wire, [.. request.Select(static argument => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(argument))]);
        for (var rest = wire.WrittenSpan; !rest.IsEmpty;)
        {
            var free = _processor.Requests.Input.GetSpan();
            var bytes = Math.Min(free.Length, rest.Length);
            rest[..bytes].CopyTo(free);
            _processor.Requests.Input.Advance(bytes);
            rest = rest[bytes..];
        }

        _processor.Gates.OnReceived();
        return Parse(Run().WrittenSpan);
    }

    public void Dispose()
    {
        State.StopMessages();
        State.Transaction = null;
        _processor.Dispose();
        Replies.Dispose();
        _resumed.Dispose();
    }

    private ArrayBufferWriter<byte> Run()
    {
        var output = new ArrayBufferWriter<byte>();
        var since = Stopwatch.StartNew();
        while (true)
        {
            Assert.True(since.Elapsed < Wait.Timeout, "The processor has not finished its commands.");
            _processor.BeginTimeSlice();
            switch (Advance())
            {
                case ProcessorStep.Gather:
                    _processor.OnGathered(0);
                    break;
                case ProcessorStep.Suspend:
                    Assert.True(_resumed.Wait(RawClient.Timeout));
                    break;
                case ProcessorStep.RunOnThreadPool:
                    ThreadPoolSteps++;
                    BeforeSlowWork?.Invoke();
                    using (Allocations.Measure())
                        _processor.RunSlowWork();
                    break;
                case ProcessorStep.Wait when State.PositionRead is { } read:
                    Assert.True(SpinWait.SpinUntil(() => read.HasEnded, RawClient.Timeout)); // The replica's actor answers in real time.
                    break;
                case ProcessorStep.Wait:
                    Assert.NotEqual(Deadline.Never, _processor.Waits.Current.Until);
                    _skippedMilliseconds += Math.Max(0, _processor.Waits.Current.Until - Now);
                    break;
                case ProcessorStep.Hold:
                    OnHold?.Invoke();
                    Thread.Yield(); // The publisher actor ends the hold.
                    break;
                case ProcessorStep.Send:
                    Send(output);
                    break;
                default:
                    Send(output);
                    return output;
            }
        }
    }

    private ProcessorStep Advance()
    {
        using (Allocations.Measure())
            return _processor.Advance();
    }

    private void Send(ArrayBufferWriter<byte> output)
    {
        var (replies, start) = (_processor.Replies, output.WrittenCount);
        while (output.WrittenCount - start < replies.Length)
            output.Write(replies.From(output.WrittenCount - start).Span);
        replies.Clear();
        _processor.Pushes.Release();
    }

    private List<RespValue> Parse(ReadOnlySpan<byte> output)
    {
        var replies = new List<RespValue>();
        while (!output.IsEmpty)
        {
            Assert.Equal(OperationStatus.Done, _reader.Read(output, out var reply, out var consumed));
            replies.Add(reply!);
            output = output[consumed..];
        }

        return replies;
    }
}
