using AkkaKv.Core.Replication;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>A value is read as its author meant it, or there is a warning or an error that names its cause.</summary>
public sealed class ValueSpellingTests
{
    /// <summary>The line of <see cref="Sample.With"/> on which the added settings start.</summary>
    private const string Line = "test: line 7: ";

    [Theory]
    [InlineData("1gb", 1L << 30)]
    [InlineData("512mb", 512L << 20)]
    [InlineData("512 Mb", 512L << 20)]
    [InlineData("64KB", 64L << 10)]
    [InlineData("1.5GiB", 3L << 29)]
    [InlineData("0.5 gib", 1L << 29)]
    [InlineData("2Gi", 2L << 30)]
    [InlineData("1tb", 1L << 40)]
    [InlineData("2 gigabytes", 2_000_000_000)]
    [InlineData("2 mebibytes", 2L << 20)]
    [InlineData("100 bytes", 100)]
    [InlineData("\"4194304\"", 4_194_304)]
    [InlineData("0G", 0)]
    public void Size_is_read_in_every_common_spelling(string text, long bytes) =>
        Assert.Equal(bytes, ParseWithoutWarning($"max-memory = {text}").MaxMemory);

    [Theory]
    [InlineData("5min", 300_000)]
    [InlineData("5 Minutes", 300_000)]
    [InlineData("30S", 30_000)]
    [InlineData("30 secs", 30_000)]
    [InlineData("1.5hr", 5_400_000)]
    [InlineData("250MS", 250)]
    [InlineData("0", 0)]
    public void Duration_is_read_in_every_common_spelling(string text, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), ParseWithoutWarning($"client-idle-timeout = {text}").ClientIdleTimeout);

    [Theory]
    [InlineData("True", "False")]
    [InlineData("yes", "no")]
    [InlineData("On", "OFF")]
    [InlineData("\"YES\"", "\"No\"")]
    [InlineData("1", "0")]
    public void Boolean_is_read_in_every_common_spelling(string on, string off)
    {
        Assert.True(ParseWithoutWarning($"count-received = {on}").CountReceived);
        Assert.False(ParseWithoutWarning($"count-received = {off}").CountReceived);
    }

    [Fact]
    public void Choice_ignores_case()
    {
        var options = ParseWithoutWarning("tls {}, reads = Read-Index, max-memory-policy = ALLKEYS-LRU");

        Assert.Equal(ReadMode.ReadIndex, options.Reads);
        Assert.Equal("allkeys-lru", EvictionPolicies.Names[(int)options.MaxMemoryPolicy]);
    }

    [Theory]
    [InlineData("max-memory = 1GB", 1_000_000_000, "powers of 1000")]
    [InlineData("max-memory = 1g", 1L << 30, "powers of 1024")]
    [InlineData("max-memory = null", 0, "no value")]
    [InlineData("max-memory =", 0, "no value")]
    public void Ambiguous_size_keeps_its_meaning_with_a_warning(string setting, long bytes, string cause)
    {
        var options = Parse(setting);

        Assert.Equal(bytes, options.MaxMemory);
        AssertWarning(options, "max-memory", cause);
    }

    [Theory]
    [InlineData("max-data = 20, tiering = on", "max-data", "20gb")]
    [InlineData("max-memory = 4096", "max-memory", "4096mb")]
    [InlineData("log-retention = 64", "log-retention", "64mb")]
    [InlineData("max-key-size = 64", "max-key-size", "64B")]
    [InlineData("max-value-size = 1024", "max-value-size", "1024mb")]
    [InlineData("client-output-buffer-limit = \"normal 0 0 0 pubsub 32 8mb 60\"", "client-output-buffer-limit", "32mb")]
    public void Implausible_size_without_a_unit_gets_a_warning(string setting, string key, string advice) =>
        AssertWarning(Parse(setting), key, advice);

    [Fact]
    public void Plausible_or_explicit_number_of_bytes_gets_no_warning()
    {
        var options = ParseWithoutWarning("max-memory = 1073741824, max-data = 20B, tiering = on, log-retention = 0, max-key-size = 512");

        Assert.Equal((1L << 30, 20L), (options.MaxMemory, options.MaxData));
    }

    [Fact]
    public void Error_for_a_size_without_a_unit_says_that_it_means_bytes() => Assert.Contains(
        "without a unit means bytes",
        Assert.Throws<ConfigurationProblemException>(() => Parse("max-command-memory = 512")).Message, StringComparison.Ordinal);

    [Fact]
    public void Duration_without_a_unit_means_milliseconds_with_a_warning()
    {
        var options = Parse("client-idle-timeout = 300");

        Assert.Equal(TimeSpan.FromMilliseconds(300), options.ClientIdleTimeout);
        AssertWarning(options, "client-idle-timeout", "300s for seconds");
    }

    [Theory]
    [InlineData("\"${HUNTER}\"", "${HUNTER}", "variable in quotes")]
    [InlineData("\"$HUNTER\"", "$HUNTER", "variable in quotes")]
    [InlineData("\"%HUNTER%\"", "%HUNTER%", "variable in quotes")]
    [InlineData("hunter#123", "hunter", "start a comment")]
    [InlineData("hunter//123", "hunter", "start a comment")]
    [InlineData("'hunter'", "'hunter'", "quotes are part")]
    [InlineData("“hunter”", "“hunter”", "quotes are part")]
    [InlineData("hunter;", "hunter;", "semicolon")]
    [InlineData("\"hunter\\t2\"", "hunter\t2", "control character")]
    [InlineData("\" hunter \"", "hunter", "white space")]
    [InlineData("\"hunter\"2\"3\"", "hunter23", "double quotes inside")]
    public void Doubtful_password_keeps_its_meaning_with_a_warning_that_does_not_show_it(string text, string password, string cause)
    {
        var options = Parse($"requirepass = {text}");

        Assert.Equal(password, options.Requirepass);
        AssertWarning(options, "requirepass", cause);
        Assert.DoesNotContain("hunter", options.Source.Warnings[0], StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("\"abc#123\"", "abc#123")]
    [InlineData("abc # a comment", "abc")]
    [InlineData("\"'secret';\"", "'secret';")]
    [InlineData("\"\"\"${not-a-variable}\\t\"\"\"", "${not-a-variable}\\t")]
    [InlineData("\"pa$$w\\\\o\\\"rd\"", "pa$$w\\o\"rd")]
    [InlineData("two words", "two words")]
    [InlineData("\n  \"on the next line\"", "on the next line")]
    public void Unambiguous_password_gets_no_warning(string text, string password) =>
        Assert.Equal(password, ParseWithoutWarning($"requirepass = {text}").Requirepass);

    [Theory]
    [InlineData("requirepass[] = abc")]
    [InlineData("requirepass = \"abc\":")]
    [InlineData("requirepass = {} abc")]
    public void Stray_punctuation_that_earlier_releases_ignored_is_still_ignored(string setting) =>
        Assert.Equal("abc", Parse(setting).Requirepass);

    [Theory]
    [InlineData("requirepass hunter")]
    [InlineData("requirepass \"hunter\"\nlease = 1s")]
    [InlineData("requirepass = abc,hunter")]
    [InlineData("requirepass = abc=hunter")]
    [InlineData("requirepass = abc$hunter")]
    [InlineData("requirepass = \"abc\\hunter\"")]
    [InlineData("requirepass = ${A:-hunter}")]
    public void Malformed_password_is_an_error_that_names_the_line_and_does_not_show_it(string setting)
    {
        Assert.StartsWith(Line, ErrorOf(setting), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", ErrorOf(setting), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"D:\redis\backup", @"D:\redis\backup")]
    [InlineData(@"C:\users\Data", @"C:\users\Data")]
    [InlineData(@"\\server\share", @"\\server\share")]
    [InlineData(@"D:\\redis\\backup", @"D:\redis\backup")]
    public void Backslashes_in_a_path_are_separators(string text, string path) =>
        Assert.Equal(path, ParseWithoutWarning($"data-directory = \"{text}\"").DataDirectory);

    [Fact]
    public void Garbled_data_directory_of_an_earlier_release_stays_in_use()
    {
        Prerequisite.Require(OperatingSystem.IsWindows() ? "Windows allows no line feed in the name of a directory" : null);
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.At("kv\new"));

        var options = Parse($"data-directory = \"{folder.At(@"kv\new")}\"");

        Assert.Equal(folder.At("kv\new"), options.DataDirectory);
        AssertWarning(options, "data-directory", "garbles this path");
    }

    [Theory]
    [InlineData("")]
    [InlineData("\nlease = 400ms")]
    [InlineData("null")]
    [InlineData("# a comment")]
    [InlineData("[a, b]")]
    [InlineData("{ a = b }")]
    public void Setting_without_a_usable_value_is_named_in_an_error_or_a_warning(string value)
    {
        var paths = AkkaConfigFactory.LoadEmbedded("akkakv.conf").GetConfig("akkakv").AsEnumerable().SelectMany(setting =>
            setting.Value.IsObject() ? setting.Value.GetObject().Items.Keys.Select(key => $"{setting.Key}.{key}") : [setting.Key]);

        Assert.All(paths.Except(["servers", "lease"]), path =>
        {
            var warnings = "";
            var problem = Record.Exception(() => warnings = string.Concat(Parse($"{path} = {value}").Source.Warnings));

            Assert.True(problem is null or ConfigurationProblemException, $"{problem}");
            Assert.Contains($"akkakv.{path}: ", problem?.Message ?? warnings, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("max-memory = 99999999999999GiB", "invalid size")]
    [InlineData("max-memory = \"1,5GiB\"", "invalid size")]
    [InlineData("max-memory = 1.5", "invalid size")]
    [InlineData("lease = 1e300", "invalid duration")]
    [InlineData("lease = NaN", "invalid duration")]
    [InlineData("max-memory = '1gb'", "use straight double quotes")]
    [InlineData("maxmemory = 1gb", "unknown setting; use max-memory")]
    [InlineData("Max_Clients = 7", "unknown setting; use max-clients")]
    [InlineData("timeout = 300", "client-idle-timeout")]
    [InlineData("data-directory = \"D:\\data\\\"", "a backslash before the closing quote")]
    public void Error_names_the_cause(string setting, string cause) => Assert.Contains(cause, ErrorOf(setting), StringComparison.Ordinal);

    private static void AssertWarning(KeyValueStoreOptions options, string key, string cause)
    {
        var warning = Assert.Single(options.Source.Warnings);
        Assert.StartsWith($"{Line}akkakv.{key}: ", warning, StringComparison.Ordinal);
        Assert.Contains(cause, warning, StringComparison.Ordinal);
    }

    private static KeyValueStoreOptions ParseWithoutWarning(string settings)
    {
        var options = Parse(settings);
        Assert.Empty(options.Source.Warnings);
        return options;
    }

    private static KeyValueStoreOptions Parse(string settings) => SettingsReader.Parse(Sample.With(settings), "test");

    private static string ErrorOf(string settings) => Assert.Throws<ConfigurationProblemException>(() => Parse(settings)).Message;
}
