using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class NotableEntriesTests
{
    private readonly NotableEntries _notable = new();
    private LogIndex _last;

    [Fact]
    public void Entry_is_notable_if_marking_it_does_more_than_mark_keys()
    {
        Assert.True(IsNotable(static writer => writer.Add("SET", "first of", "the epoch")));
        Assert.False(IsNotable(static writer => writer.Add("SET", "a", "1")));
        Assert.False(IsNotable(static writer => writer.Add("FLUSHALL")));
        Assert.True(IsNotable(static writer => writer.Add("ACL", "DELUSER", "", "app")));
        Assert.True(IsNotable(static writer => RaiseLevel.Write(writer, Features.Current.Level + 1)));
        Assert.True(IsNotable(static writer =>
        {
            LargeCommand.Write(writer, State.TestLog.LargeLimits);
            writer.Add("SET", "a", "2");
        }));
        Assert.True(IsNotable(static writer => writer.Add("SET", "a", "3"), missingBytes: 1));
        Assert.False(IsNotable(static writer => writer.Add("SET", "a", "4")));
    }

    private bool IsNotable(Action<OperationWriter> write, int missingBytes = 0)
    {
        var (commands, payload) = (new OperationWriter(), new ArrayBufferWriter<byte>());
        write(commands);
        RequestCodec.Write(payload, 1, 1, 1, commands.Count, commands.Written[..^missingBytes]);
        _last = _last.Next;
        _notable.Add(new Entry(new LogPosition(new Epoch(1, 0, 7), _last), 1, EntryKind.Requests, payload.WrittenMemory));
        return _notable.FirstFrom(_last) == _last;
    }
}
