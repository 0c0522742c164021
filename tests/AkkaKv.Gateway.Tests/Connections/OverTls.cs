using AkkaKv.Gateway.Tests.Blocking;
using AkkaKv.Gateway.Tests.Commands;
using AkkaKv.Gateway.Tests.Monitoring;
using AkkaKv.Gateway.Tests.Security;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>
/// Repeats the classes that test the transport's contract. Under TLS a read ends with its record, input and output can wait in buffers that
/// the poller does not see, and the end of a stream is a message. Commands see none of this, so their tests use only TCP.
/// </summary>
public static class OverTls
{
    public sealed class Allocation : AllocationTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class BlockingCommand : BlockingCommandTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class BlockingStreamRead : BlockingStreamReadTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class ClientCommand : ClientCommandTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class ClientConnection : ClientConnectionTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class ConnectionLimit : ConnectionLimitTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class Disconnect : DisconnectTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class Draining : DrainingTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class LargeReply : LargeReplyTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class LargeWrite : LargeWriteTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class MaxValueSize : MaxValueSizeTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class Monitoring : MonitoringTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class PipelineBatching : PipelineBatchingTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class SlowClient : SlowClientTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class SocketMemory : SocketMemoryTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class UnreadPipeline : UnreadPipelineTests
    {
        protected override bool UsesTls => true;
    }

    public sealed class Wait : WaitTests
    {
        protected override bool UsesTls => true;
    }
}
