using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class ConfigurationMismatchLogTests
{
    private readonly ConfigurationMismatchLog _mismatches = new();
    private readonly List<Notice> _notices = [];
    private Instant _now = new(1_000_000_000);

    [Fact]
    public void Repeated_mismatch_is_reported_once_a_minute()
    {
        for (var second = 0; second < 120; second++)
        {
            Report(Refused(1, theirs: 5));
            _now += TimeSpan.FromSeconds(1);
        }

        Assert.Equal([Refused(1, theirs: 5), Refused(1, theirs: 5)], _notices);
    }

    [Fact]
    public void New_server_or_changed_mismatch_is_reported_at_once()
    {
        Notice.ConfigurationRefused[] all = [Refused(1, theirs: 5), Refused(2, theirs: 5), Refused(1, theirs: 6)];
        foreach (var refused in all) Report(refused);
        Assert.Equal(all, _notices);
    }

    [Fact]
    public void Misconfigured_server_causes_few_notices()
    {
        var cluster =
            new TestCluster(configure: static settings => settings with { Configuration = settings.Self.Ordinal == 2 ? 0UL : 42 });
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(5_000);
        Assert.InRange(cluster.Servers[0].Notices.Count(static notice => notice is Notice.ConfigurationRefused), 1, 3);
        Assert.InRange(cluster.Servers[2].Notices.Count(static notice => notice is Notice.ConfigurationRefused), 1, 3);
    }

    private void Report(Notice.ConfigurationRefused refused) => _mismatches.Report(_notices, refused, _now);

    private static Notice.ConfigurationRefused Refused(byte ordinal, ulong theirs) =>
        new(new ReplicaId(ordinal), ClusterId.None, ClusterId.None, 42, theirs);
}
