using System.Text.RegularExpressions;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Http;

namespace AkkaKv.Server.Tests.Http;

/// <summary>Checks the Grafana dashboard and the alert rules against what a server exports.</summary>
public sealed partial class MonitoringFileTests
{
    [Theory]
    [InlineData("grafana.json")]
    [InlineData("alerts.yaml")]
    public void Every_metric_and_condition_that_is_queried_is_exported(string file)
    {
        var options = SettingsReader.Parse($"akkakv.servers = [{Sample.Server(1, 1, 2, 3)}]", "test").For(1);
        using var store = new KeyValueStore(options with { Tiering = file == "alerts.yaml" });
        var exported = MetricName().Matches(PrometheusWriter.Write(store)).Select(match => match.Value);
        var text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "deploy", file));

        var queried = MetricName().Matches(text).Select(match => match.Value).ToList();
        var conditions = ConditionFilter().Matches(text).SelectMany(match => match.Groups[1].Value.Split('|')).ToList();

        Assert.NotEmpty(queried);
        Assert.Empty(queried.Except(exported));
        Assert.NotEmpty(conditions);
        Assert.Empty(conditions.Except(Enum.GetValues<PeerCondition>().Select(condition => condition.ToName())));
    }

    [GeneratedRegex(@"\b(akkakv|process|dotnet)(_[a-z]+)+")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"condition[!=~]+\\?""([a-z_|]+)")]
    private static partial Regex ConditionFilter();
}
