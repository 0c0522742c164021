using AkkaKv.RespClient;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Import;

/// <summary>One server process with the default settings, into which several test classes import and restore.</summary>
public sealed class ImportTarget : IAsyncLifetime, IDisposable
{
    private readonly ProcessCluster _cluster = new(1);
    private readonly FailoverConnection _client;

    public ImportTarget() => _client = _cluster[1].ConnectConsole();

    internal ServerAddress Address => _cluster[1].ToAddress();

    public static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "Import", "Files", name);

    public Task InitializeAsync()
    {
        _cluster[1].Start();
        return _cluster[1].ExpectAsync("SET ready 1", "+OK");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _client.Dispose();
        _cluster.Dispose();
    }

    /// <summary>Removes what earlier tests have stored, for a test that does not begin by replacing the data.</summary>
    internal ServerUnderTest Emptied()
    {
        Assert.All(["FLUSHALL", "FUNCTION FLUSH", "SCRIPT FLUSH"], command => Assert.Equal("+OK", _cluster[1].Ask(command)));
        return _cluster[1];
    }

    public string Call(string command) => _client.Execute(command.Split(' ')).ToString();

    /// <summary>Runs commands that are separated by semicolons, and joins their replies in the same way.</summary>
    public string CallAll(string commands) => string.Join("; ", commands.Split("; ").Select(Call));

    public Task EventuallyAsync(Func<bool> condition, string what) => _cluster[1].Process.EventuallyAsync(condition, what);

    /// <summary>Asserts that an import fails and leaves the old data, and returns its message.</summary>
    internal string AssertFails(Action<Importer> import)
    {
        CallAll("FLUSHALL; SET old data");
        var failure = Assert.ThrowsAny<IOException>(() => import(Importer(TextWriter.Null)));
        Assert.Equal("1; data", CallAll("DBSIZE; GET old"));
        return failure.Message;
    }

    /// <summary>Asserts that an import succeeds, and returns its output.</summary>
    internal string AssertImports(Action<Importer> import)
    {
        using var output = new StringWriter();
        import(Importer(output));
        return output.ToString();
    }

    internal string AssertImports(Func<Importer, bool> import) => AssertImports(importer => Assert.True(import(importer)));

    internal Importer Importer(TextWriter output) => new([Address], isForced: true, output);
}
