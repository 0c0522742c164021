namespace AkkaKv.Server.Tests.Reference;

/// <summary>
/// A page in docs/reference as it should be. The lines between <c>&lt;!-- name --&gt;</c> and <c>&lt;!-- /name --&gt;</c> are generated,
/// and the rest is written by hand.
/// </summary>
internal sealed record ReferencePage(string Path, string Text)
{
    public static async Task<ReferencePage[]> GenerateAllAsync()
    {
        var root = Checkout.Root;
        var server = await ServerAnswers.CollectAsync();
        var referenceFile = await File.ReadAllLinesAsync($"{root}/hocon/akkakv.conf");
        return
        [
            Read("commands.md").With("commands", CommandList.Write()),
            Read("settings.md").With("settings", SettingList.Write(referenceFile)).With("parameters", ParameterList.Write(server.Config)),
            Read("metrics.md").With("metrics", MetricList.Write(server.Metrics)),
        ];

        ReferencePage Read(string name) => new($"{root}/docs/reference/{name}", File.ReadAllText($"{root}/docs/reference/{name}"));
    }

    private ReferencePage With(string name, IEnumerable<string> lines)
    {
        var (begin, end) = ($"<!-- {name} -->\n", $"<!-- /{name} -->");
        var (from, to) = (Text.IndexOf(begin, StringComparison.Ordinal), Text.IndexOf(end, StringComparison.Ordinal));
        Assert.True(from >= 0 && to > from, $"{Path} lacks the markers {begin.Trim()} and {end}.");
        return this with { Text = $"{Text[..from]}{begin}{string.Join('\n', lines).Trim('\n')}\n{Text[to..]}" };
    }
}
