using System.Collections.Immutable;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class StatusCommandTests
{
    [Fact]
    public void Table_shows_leader_lagging_and_unreachable_servers()
    {
        var text = StatusCommand.Format(new ClusterReport(
        [
            ServerReport.Read(new("a", 1), "# Akkakv\r\nstate:leader\r\nready:1\r\nlease:1\r\nepoch:e2.1\r\ncommit_index:12345\r\n"
                + "used_memory:3145728\r\nused_memory_rss:104857600\r\nconnected_clients:7\r\nakkakv_version:0.1.0\r\n"
                + "db0:keys=5,expires=0\r\n"),
            ServerReport.Read(new("b", 2), "state:follower\r\nready:0\r\nlease:0\r\nepoch:e2.1\r\ncommit_index:12340\r\n"
                + "db0:keys=2\r\ndb3:keys=2\r\n"),
            new ServerReport(new("c", 3), ImmutableDictionary<string, string>.Empty, "Connection refused"),
        ], []));

        Assert.Equal(
            """
            server  role                 epoch   index  lag  reads       keys     data   memory  clients  version  clock
            a:1     leader                   2  12,345    0  local          5  3.0 MiB  100 MiB        7    0.1.0      ?
            b:2     follower, not ready      2  12,340    5  via leader     4      0 B      0 B        0               ?
            c:3     unreachable

            c:3 is unreachable: Connection refused
            1 of 3 servers serve reads and writes.

            """, text);
    }
}
