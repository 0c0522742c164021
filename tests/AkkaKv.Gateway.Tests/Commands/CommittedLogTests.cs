using AkkaKv.Core;
using AkkaKv.Gateway.Backups;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests reading the log with BACKUP POSITION and BACKUP LOG.</summary>
public sealed class CommittedLogTests : GatewayTestBase
{
    [Fact]
    public void Log_is_read_in_chunks_up_to_the_position_and_no_further()
    {
        var client = Fixture.Connect();
        client.Run([.. Enumerable.Range(1, 7).Select(static count => $"INCR counter => {count}")]);
        var end = CommittedPosition.TryParse(client.Require("BACKUP", "POSITION"))!;
        Assert.Equal((Fixture.Replica.State.AppliedIndex, Fixture.Replica.State.Checksum), (end.Index, end.Checksum));
        client.Run("INCR counter => 8");

        var read = new List<LogPosition>();
        for (var after = end.First.Previous; after < end.Index; after = read[^1].Index)
        {
            var chunk = client.Require("BACKUP", "LOG", $"{after}", $"{end.Index}", end.Epoch).Bytes;
            for (; EntryCodec.TryRead(chunk, int.MaxValue, out var entry, out var length) == default; chunk = chunk[length..])
                read.Add(entry!.Position);
        }

        Assert.Equal(Fixture.Replica.Entries.SkipLast(1).Select(static entry => entry.Position), read);
    }

    /// <summary>The log is written as the round of each entry from index 3 on. The committed entry 6 has the round 2.</summary>
    [Theory]
    [InlineData("1122", 2, "3 4 5")]
    [InlineData("112233", 4, "5 6")]
    [InlineData("1111", 2, "")] // A deposed leader's entries 5 and 6.
    [InlineData("111", 2, "")] // Its entry 5 cannot be told from the committed one yet.
    [InlineData("1122", 1, null)]
    [InlineData("", 2, null)]
    public void Only_a_log_that_has_the_committed_entry_is_read(string rounds, long after, string? expected)
    {
        Fixture.Replica.Entries.Clear();
        Fixture.Replica.Entries.AddRange(rounds.Select(
            static (round, offset) => new Entry(new LogPosition(EpochOf(round - '0'), new LogIndex(3 + offset)), 1, default, default)));

        var entries = CommittedLog.Read(Fixture.Replica.Log, new LogIndex(after), new LogIndex(6), CommittedPosition.TextOf(EpochOf(2)));

        Assert.Equal(expected, entries is null ? null : string.Join(' ', entries.Select(static entry => entry.Index)));

        static Epoch EpochOf(int round) => new((ulong)round, 0, 1);
    }

    [Fact]
    public void Server_that_cannot_confirm_a_read_reports_no_position()
    {
        var client = Fixture.Connect();
        client.Run("SET color blue => OK");
        Fixture.Replica.HoldReads();

        Assert.StartsWith("-TRYAGAIN", client.Do("BACKUP", "POSITION"), StringComparison.Ordinal);

        Fixture.Replica.ReleaseReads();
        client.Run("SET color green => OK");
        Assert.Equal(Fixture.Replica.State.AppliedIndex, CommittedPosition.TryParse(client.Require("BACKUP", "POSITION"))!.Index);
    }
}
