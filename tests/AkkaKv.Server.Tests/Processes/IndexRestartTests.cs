namespace AkkaKv.Server.Tests.Processes;

/// <summary>A server that is killed after it has saved a search index.</summary>
public sealed class IndexRestartTests : ProcessTestBase
{
    /// <summary>Building the index of these documents takes much longer than finding its file.</summary>
    private const string Fill = """
        local words = {}
        for j = 1, 100 do words[j] = 'w' .. ARGV[1] + j end
        local text = table.concat(words, ' ')
        for i = ARGV[1] * 100, ARGV[1] * 100 + 99 do redis.call('HSET', 'k' .. i, 'n', i, 'w', text) end
        """;

    private const string Query = "FT.SEARCH i w7|changed WITHSCORES RETURN 1 n LIMIT 0 200";

    [HeavyFact]
    public async Task Index_starts_from_its_file_or_without_a_damaged_one_and_deletes_it_when_dropped()
    {
        var server = await StartServerAsync();
        var directory = Path.Combine(server.DataDirectory, "indexes");
        using (var client = server.Connect())
            client.RequireAll([.. Enumerable.Range(0, 200).Select(static part => new[] { "EVAL", Fill, "0", $"{part}" })]);
        Assert.Equal("+OK", server.Ask("FT.CREATE i SCHEMA w TEXT n NUMERIC"));
        await Wait.UntilAsync(() => Task.FromResult(Files() is [var only] && !only.Contains("unfinished", StringComparison.Ordinal)));
        Assert.Equal((":1", ":0", ":1"), (server.Ask("DEL k1"), server.Ask("HSET k7 w changed"), server.Ask("HSET new w changed")));
        var expected = server.Ask(Query)!;
        Assert.Contains("new", expected, StringComparison.Ordinal);

        server.Kill();
        await RestartAsync("The search index 'i' starts from its saved file, with 20000 documents");

        server.Kill();
        var bytes = await File.ReadAllBytesAsync(Files().Single());
        await File.WriteAllBytesAsync(Files().Single(), bytes[..^1]);
        await RestartAsync("or is damaged");

        await Wait.UntilAsync(() => Task.FromResult(Files().Length == 1));
        Assert.Equal("+OK", server.Ask("FT.DROPINDEX i"));
        await Wait.UntilAsync(() => Task.FromResult(Files().Length == 0));

        string[] Files() => Directory.Exists(directory) ? Directory.GetFiles(directory) : [];

        async Task RestartAsync(string logLine)
        {
            server.Start();
            await server.Process.WaitForOutputAsync(logLine);
            await server.ExpectAsync(Query, expected);
        }
    }
}
