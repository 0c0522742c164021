using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class NoticeLogTests
{
    [Fact]
    public void Log_lines_name_servers_by_configured_id_and_epochs_by_round()
    {
        var log = new RecordingLog();
        var epoch = new Epoch(3, 1, 0x99ac60cba4cfcf75);

        var roster = Roster.Configured([(10, ""), (20, ""), (30, "")]);
        NoticeLog.Write(log, roster, [new Notice.EpochPromised(epoch), new Notice.SnapshotOrdered(new(2), new(0))]);

        Assert.Equal(["Server 20 is the leader (epoch 3)", "Server 30 needs a snapshot; server 10 sends it"], log.Lines);
    }
}
