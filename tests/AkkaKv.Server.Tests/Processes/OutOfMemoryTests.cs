using System.Globalization;
using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>A server whose heap is too small on purpose, and the way out that its message gives.</summary>
public sealed class OutOfMemoryTests : ProcessTestBase
{
    private const string HeapVariable = "DOTNET_GCHeapHardLimit";
    private const int SmallHeapMegabytes = 64;
    private const int Keys = 2000;

    /// <summary>About 100 MB of small objects from a short log. They leave no room for even the smallest allocation.</summary>
    private const string Script = "for i = 1, 50 do redis.call('HSETEX', ARGV[1] .. ':' .. i, 'EX', 86400, 'FIELDS', 1, 'f', ARGV[2]) end";

    [HeavyTheory]
    [InlineData(false, @"Entry \d+ (was being replayed, at the command EVAL/FCALL|had been replayed). The data takes \d\d MiB")]
    [InlineData(true, @"The snapshot at entry \d+ was being loaded, and \d+ MiB of its \d+ MiB were read. Its data needs about")]
    public async Task Start_with_too_little_heap_fails_and_names_a_way_out_that_works(bool hasSnapshot, string expected)
    {
        var server = await StartServerAsync("snapshot-after = 1GiB");
        using (var client = server.Connect())
        {
            var value = new string('v', 400);
            client.RequireAll([.. Enumerable.Range(0, Keys).Select(key => new[] { "EVAL", Script, "0", $"{key}", value })]);
            if (hasSnapshot) await CompactAsync(server);
        }

        server.Kill();
        Start(server, SmallHeapMegabytes);
        Assert.Equal(1, await server.WaitForExitAsync());
        Assert.StartsWith("Out of memory: the heap limit is 64 MiB. ", server.Process.Errors, StringComparison.Ordinal);
        Assert.True(Regex.IsMatch(server.Process.Errors, expected), server.Process.Errors);

        var suggested = Regex.Match(server.Process.Errors, @"once with a heap of (\d+)").Groups[1].Value;
        Start(server, int.Parse(suggested, CultureInfo.InvariantCulture));
        await server.WaitUntilReadyAsync();
        await server.ExpectAsync("DBSIZE", $":{50 * Keys}");
        Assert.Equal("+OK", server.Ask("FLUSHALL"));
        await server.ExpectAsync("SET kept 1", "+OK");
        await CompactAsync(server);
        server.Kill();

        Start(server, SmallHeapMegabytes);
        await server.WaitUntilReadyAsync();
        Assert.Equal("1", server.Ask("GET kept"));
    }

    private static void Start(ServerUnderTest server, int heapMegabytes)
    {
        server.Environment[HeapVariable] = $"0x{heapMegabytes << 20:X}";
        server.Start();
    }

    private static Task CompactAsync(ServerUnderTest server)
    {
        Assert.StartsWith("+Background", server.Ask("BGREWRITEAOF"), StringComparison.Ordinal);
        return server.Process.WaitForOutputAsync("The requested snapshot is written");
    }
}
