using AkkaKv.Server.Tests.Reference;

namespace AkkaKv.Server.Tests;

/// <summary>Rewrites the generated parts of the manual's reference pages.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        if (args is not ["record"])
        {
            await Console.Error.WriteLineAsync("Usage: record");
            return 2;
        }

        foreach (var page in await ReferencePage.GenerateAllAsync())
            await File.WriteAllTextAsync(page.Path, page.Text);
        return 0;
    }
}
