namespace AkkaKv.Server.Tests.Reference;

public sealed class ReferencePageTests
{
    [Fact]
    public async Task Reference_pages_are_current()
    {
        var pages = await ReferencePage.GenerateAllAsync();

        var outdated = pages.Where(static page => File.ReadAllText(page.Path) != page.Text).Select(static page => page.Path).ToList();
        Assert.True(
            outdated.Count == 0,
            $"The code has changed since these pages were generated:\n{string.Join('\n', outdated)}\n"
            + "Rewrite them with: dotnet run --project tests/AkkaKv.Server.Tests -- record");
    }
}
