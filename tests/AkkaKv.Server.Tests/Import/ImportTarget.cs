using AkkaKv.RespClient;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Import;

/// <summary>The server into which several test classes import and restore.</summary>
public sealed class ImportTarget : SharedServer
{
    private readonly FailoverConnection _client;

    public ImportTarget() => _client = Server.ConnectConsole();

    internal ServerAddress Address => Server.ToAddress();

    public static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "Import", "Files", name);

    public override void Dispose()
    {
        _client.Dispose();
        base.Dispose();
    }

    public string Call(string command) => _client.Execute(command.Split(' ')).ToString();

    /// <summary>Runs commands that are separated by semicolons, and joins their replies in the same way.</summary>
    public string CallAll(string commands) => string.Join("; ", commands.Split("; ").Select(Call));

    public Task EventuallyAsync(Func<bool> condition, string what) => Server.Process.EventuallyAsync(condition, what);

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
