using System.Buffers;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>Empties the shared array pool, including the one array of each size that only an event loop's own thread can take.</summary>
internal sealed class PoolDrainer(EventLoop loop) : LoopMember(loop)
{
    private volatile bool _isDone;

    /// <param name="fixture">A gateway with one loop and no clients.</param>
    public static PoolDrainer For(GatewayFixture fixture)
    {
        using var client = fixture.Connect();
        client.Require("PING");
        return new PoolDrainer(((LoopMember)fixture.Context.Clients.All.Single().Connection).Loop);
    }

    public void Drain()
    {
        _isDone = false;
        Post(1);
        DrainOnThisThread();
        Assert.True(SpinWait.SpinUntil(() => _isDone, RawClient.Timeout));
    }

    public override void OnSignals(int signals)
    {
        DrainOnThisThread();
        _isDone = true;
    }

    public override void OnFailure(Exception failure) => Console.Error.WriteLine(failure);

    private static void DrainOnThisThread()
    {
        for (var length = 16; length <= 4 << 20; length *= 2)
        {
            // The pool is empty once it has to allocate.
            for (var allocated = 0L; allocated < length;)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                ArrayPool<byte>.Shared.Rent(length);
                allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            }
        }
    }
}
