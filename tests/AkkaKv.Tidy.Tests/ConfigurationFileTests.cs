using System.Text.Json;
using System.Xml.Linq;
using Akka.Configuration;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks configuration and project files, which the C# compiler does not validate.</summary>
public sealed class ConfigurationFileTests
{
    public static TheoryData<string> Hocon => [.. Repository.WithExtension(".conf").Select(file => file.Path)];

    public static TheoryData<string> Projects => [.. Repository.WithExtension(".csproj", ".props", ".targets").Select(file => file.Path)];

    [Theory]
    [MemberData(nameof(Hocon))]
    public void Hocon_parses(string path)
    {
        var config = ConfigurationFactory.ParseString(File.ReadAllText(Path.Combine(Repository.Root, path)));

        Assert.NotEmpty(config.AsEnumerable());
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_files_parse(string path)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, path));

        Assert.Equal("Project", XDocument.Parse(text).Root!.Name.LocalName);
    }

    [Fact]
    public void Sdk_version_is_pinned()
    {
        using var json = JsonDocument.Parse(File.ReadAllText(Path.Combine(Repository.Root, "global.json")));

        Assert.StartsWith("10.0.", json.RootElement.GetProperty("sdk").GetProperty("version").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Helm_chart_has_the_version_of_the_program()
    {
        var version = XDocument.Load(Path.Combine(Repository.Root, "Directory.Build.props")).Descendants("Version").Single().Value;

        var chart = File.ReadAllLines(Path.Combine(Repository.Root, "deploy", "helm", "Chart.yaml"));

        Assert.Contains($"version: {version}", chart);
        Assert.Contains($"appVersion: {version}", chart);
    }

    [Fact]
    public void Build_files_do_not_use_the_current_time() => RuleAssert.NoLineMatches(
        "Builds must be reproducible, so these lines may not use DateTime:", Repository.WithExtension(".csproj", ".props", ".targets"),
        static line => line.Contains("DateTime", StringComparison.Ordinal));
}
