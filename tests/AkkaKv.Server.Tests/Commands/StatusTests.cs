using System.Collections.Immutable;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class StatusTests
{
    [Fact]
    public void One_table_shows_who_leads_who_is_behind_and_who_is_silent()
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
            server  is                   epoch   index  behind  reads       keys     data  process  clients  version  clock
            a:1     leader               e2.1   12,345       0  own            5  3.0 MiB  100 MiB        7    0.1.0      ?
            b:2     follower, not ready  e2.1   12,340       5  ask leader     4      0 B      0 B        0               ?
            c:3     silent

            c:3 does not answer: Connection refused
            1 of 3 serve reads and writes.

            """, text);
    }
}
