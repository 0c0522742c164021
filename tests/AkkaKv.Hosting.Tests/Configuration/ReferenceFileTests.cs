using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Akka.Configuration;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>The reference file documents exactly the settings that exist.</summary>
public sealed partial class ReferenceFileTests
{
    private static readonly string Text = AkkaConfigFactory.ReadEmbeddedText("akkakv.conf");

    /// <summary>The options that correspond to a key under akkakv, without the former names of renamed options.</summary>
    private static IEnumerable<PropertyInfo> Settings => typeof(KeyValueStoreOptions).GetProperties().Where(property => property.CanWrite
        && !property.IsDefined(typeof(EditorBrowsableAttribute))
        && property.Name is not (nameof(KeyValueStoreOptions.AkkaConfig) or nameof(KeyValueStoreOptions.ServerId)
            or nameof(KeyValueStoreOptions.DiscardDamaged) or nameof(KeyValueStoreOptions.UseApplicationCluster)));

    [Fact]
    public void The_file_and_the_settings_have_the_same_names()
    {
        var inFile = ConfigurationFactory.ParseString(Text).GetConfig("akkakv").AsEnumerable().Select(setting => setting.Key);
        var inCode = Settings.Select(property => property.Name)
            .Except([nameof(KeyValueStoreOptions.AwaitsDeployment)]) // It is a value of redis-cluster.
            .Select(name => Capital().Replace(name, match => $"-{match.Value}").TrimStart('-').ToLowerInvariant());

        Assert.Equal(inCode.Order(StringComparer.Ordinal), inFile.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_file_and_the_code_have_the_same_defaults()
    {
        var ofFile = SettingsReader.Parse(Sample.With(""), "test");
        var ofCode = new KeyValueStoreOptions { Servers = ofFile.Servers };

        Assert.All(Settings, setting => Assert.Equal(setting.GetValue(ofCode), setting.GetValue(ofFile)));
    }

    [Fact]
    public void Each_setting_has_a_comment()
    {
        var lines = Text.Split('\n');
        var explained = false;
        foreach (var line in lines.Select(line => line.Trim()))
        {
            if (line.Length == 0)
                explained = false;
            else if (line[0] == '#')
                explained = true;
            else if (line.Contains('=', StringComparison.Ordinal))
                Assert.True(explained, $"No comment documents: {line}");
        }
    }

    [GeneratedRegex("[A-Z]")]
    private static partial Regex Capital();
}
