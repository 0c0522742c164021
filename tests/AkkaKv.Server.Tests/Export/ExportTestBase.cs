using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.Export;

/// <summary>The base class of tests that run <c>export --follow</c>.</summary>
public abstract class ExportTestBase : ProcessTestBase
{
    /// <summary>Lets the export send several batches while the values change.</summary>
    private protected static async Task ChangeAsync(RawClient source, LargeValueChanges changes, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            source.Pipeline([.. changes.Next(60)]);
            await Task.Delay(30);
        }
    }

    private protected static async Task StopAsync(ChildProcess export)
    {
        export.Terminate();
        Assert.True(await export.ExitCodeAsync() == 0, export.Output);
        Assert.DoesNotContain("Warning", export.Output);
    }

    private protected async Task<ChildProcess> FollowAsync(string servers, int targetPort, params string[] options)
    {
        var export = Start(["export", $"redis://127.0.0.1:{targetPort}", "--follow", "--servers", servers, .. options]);
        await export.WaitForOutputAsync("Up to date");
        return export;
    }
}
