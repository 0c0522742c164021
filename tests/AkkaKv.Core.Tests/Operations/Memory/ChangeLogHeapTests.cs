using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>Reads a log with long values, many arguments and uploaded transactions within small allowances.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class ChangeLogHeapTests
{
    private const int AllowanceMin = 256 * 1024;

    private readonly KeyValueState _state;
    private readonly ListLog _log;

    public ChangeLogHeapTests()
    {
        var cluster = TestCluster.Running(servers: 1);
        string[] deletion = ["DEL", .. Enumerable.Repeat("k", 60_000)];
        foreach (var length in new[] { 10, 200_000, 900_000, 3_000_000 })
        {
            cluster.Put(0, "k", new string('v', length));
            cluster.Submit(0, writer => writer.Add(deletion));
            cluster.Submit(0, writer =>
            {
                var queued = new OperationWriter();
                queued.Add("SET", "k", new string('w', length));
                queued.Add(deletion);
                Transaction.Begin(writer, queued, watched: 0);
            });
            cluster.Run(2_000);
        }

        (_state, _log) = (cluster.Servers[0].Replica!.State, new ListLog(cluster.Servers[0].Storage.Entries));
    }

    [Fact]
    public void Small_allowances_shorten_the_replies_and_skip_no_change()
    {
        var expected = ReadAll(long.MaxValue);

        Assert.InRange(expected.Count, 14, 16);
        Assert.Equal(expected, ReadAll(AllowanceMin));
        Assert.Equal(expected, ReadAll(4_000_000));
    }

    [Fact]
    public void Read_stays_within_its_allowance()
    {
        foreach (var id in ReadAll(long.MaxValue).Select(static change => change.Id))
        {
            var (command, allowance) = ($"XRANGE akkakv:changes {id} +", AllowanceFor(id, AllowanceMin));
            var arguments = RandomCommands.ArgumentsOf(command.Split(' '));
            var (operation, before) = ((IChangeLogCommand)OperationTable.Find(arguments)!, GC.GetAllocatedBytesForCurrentThread());
            using var reply = new ReplyWriter();

            operation.ReadLog(arguments, _log.OpenChanges(_state, allowance), reply);

            // This counts garbage too, such as the smaller buffers of the reply.
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * allowance);
        }
    }

    private long AllowanceFor(string start, long allowance)
    {
        var changes = _log.OpenChanges(_state, allowance);
        ListLog.ReadChanges(changes, $"XRANGE akkakv:changes {start} +");
        if (changes.NeededBytes == 0) return allowance;
        Assert.InRange(changes.NeededBytes, allowance + 1, 12_000_000);
        return AllowanceFor(start, changes.NeededBytes);
    }

    private List<(string Id, int Fields, int RequestLength)> ReadAll(long allowance)
    {
        var all = new List<(string Id, int, int)>();
        for (var start = "-"; ; start = $"({all[^1].Id}")
        {
            var page = ListLog.ReadChanges(_log.OpenChanges(_state, AllowanceFor(start, allowance)), $"XRANGE akkakv:changes {start} +");
            if (page.Items.Count == 0) return all;
            foreach (var change in page.Items)
                all.Add((change.Items[0].Text, change.Items[1].Items.Count, change.Items[1].Items[^1].Bytes.Length));
        }
    }
}
