using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>Lists the metrics that the server program exports, each with the instrument that an embedded server has for it.</summary>
internal static partial class MetricList
{
    public static IEnumerable<string> Write(string exposition)
    {
        var instruments = InstrumentsByHelp();
        var rows = new List<string[]>();
        foreach (var metric in Family().Matches(exposition).OrderBy(static metric => metric.Groups["name"].Value, StringComparer.Ordinal))
        {
            var (name, help, samples) = (metric.Groups["name"].Value, metric.Groups["help"].Value, metric.Groups["samples"].Value);
            Assert.True(samples != "", $"The labels of {name} are unknown, because the server of {nameof(ServerAnswers)} has no value.");
            var labels = Label().Matches(samples).Select(static label => label.Value).Where(static label => label != "le").Distinct();
            var instrument = instruments.Remove(help, out var found) ? Markdown.Code(found) : "none";
            rows.Add([Markdown.Code(name), instrument, metric.Groups["type"].Value, Markdown.Code(labels), Markdown.Escape(help)]);
        }

        Assert.Empty(instruments);
        return Markdown.Table(["Prometheus", ".NET meter", "Type", "Labels", "Meaning"], rows);
    }

    /// <summary>Returns the names of the meter's instruments. An instrument has the same help text as its Prometheus metric.</summary>
    private static Dictionary<string, string> InstrumentsByHelp()
    {
        using var store = new KeyValueStore(SettingsReader.Parse(Sample.With("tiering = on"), "test").For(1));
        var names = new Dictionary<string, string>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name == KeyValueStore.MeterName) names[instrument.Description!] = instrument.Name;
            },
        };
        listener.Start();
        return names;
    }

    [GeneratedRegex(@"# HELP (?<name>\S+) (?<help>.*)\n# TYPE \S+ (?<type>\w+)\n(?<samples>([^#].*\n)*)")]
    private static partial Regex Family();

    [GeneratedRegex(@"\w+(?==)")]
    private static partial Regex Label();
}
