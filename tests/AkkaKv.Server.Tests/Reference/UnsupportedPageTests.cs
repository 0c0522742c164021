using System.Text;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>Also covers the names that <c>.ci/differential</c> cannot check: those of the modules, of Sentinel and of Redis 8.10.</summary>
public sealed class UnsupportedPageTests
{
    [Fact]
    public void No_command_that_the_page_calls_missing_exists()
    {
        // The rest of the page is about commands that do exist, in part.
        var rows = File.ReadLines($"{Checkout.Root}/docs/reference/unsupported.md")
            .TakeWhile(static line => line != "## Commands that exist only in part")
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal));
        var names = rows.SelectMany(static row => row.Split('|')[1].Split(',', StringSplitOptions.TrimEntries))
            .Select(static name => name.Trim('`').Replace(' ', '|')).ToList();

        Assert.NotEmpty(names);
        Assert.All(names, static name => Assert.Matches(@"^[A-Z._|-]+$", name));
        Assert.All(names, static name => Assert.Null(CommandCatalog.Find(Encoding.ASCII.GetBytes(name))));
        Assert.Empty(names.Intersect(SentinelCommands.Commands.Select(static command => command.Name), StringComparer.OrdinalIgnoreCase));
    }
}
