using System.Text;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>These tests run alone, because other tests would take buffers from the process-wide pool.</summary>
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
[Collection(nameof(AllocationTests))]
public class AllocationTests : TransportTestBase
{
    /// <summary>
    /// Covers the whole path between the sockets: parser, command table, lookup, reply writer and the event loop's waits.
    /// </summary>
    [Fact]
    public void A_pipelined_get_allocates_nothing()
    {
        const int Rounds = 200;
        const int Depth = 64;
        using var fixture = Open(settings => settings with { Threads = 1 });
        var client = fixture.Connect();
        var value = new string('v', 100);
        Assert.Equal("OK", client.Do("SET", "present", value));
        var requests = Repeat("*2\r\n$3\r\nGET\r\n$7\r\npresent\r\n*2\r\n$3\r\nget\r\n$6\r\nabsent\r\n", Depth / 2);
        var replies = Repeat($"$100\r\n{value}\r\n$-1\r\n", Depth / 2);
        Run(Rounds); // Warm up, so that the buffers reach their final sizes.
        Assert.NotEqual(0, fixture.Replica.AllocatedByReader);

        // A GC may just have emptied the buffer pool. That affects one run, whereas a per-request allocation affects all of them.
        var allocated = Enumerable.Range(0, 3).Select(_ =>
        {
            var before = fixture.Replica.AllocatedByReader;
            Run(Rounds);
            return fixture.Replica.AllocatedByReader - before;
        });
        Assert.Contains(0, allocated);

        void Run(int rounds)
        {
            for (var i = 0; i < rounds; i++)
            {
                client.Send(requests);
                client.Expect(replies);
            }
        }
    }

    private static string Repeat(string text, int times) => new StringBuilder().Insert(0, text, times).ToString();
}
