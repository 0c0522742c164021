using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

public sealed class ListingTests
{
    [Fact]
    public async Task Values_are_listed_although_one_reply_cannot_hold_many_of_them()
    {
        const int MiB = 1 << 20;
        await using var server = await EmbeddedServers.StartTestServerAsync(
            static options => options with { MaxCommandMemory = 16 * MiB });
        await using var client = TestClient.Of(server.ConnectionString);
        var expected = Enumerable.Range(10, 40).Select(static number => ($"file:{number}", MiB, (byte)number)).ToList();
        foreach (var (key, length, filler) in expected)
            await client.PutAsync(key, Enumerable.Repeat(filler, length).ToArray());

        foreach (var store in new ICommandExecutor[] { client, server.Store })
        {
            var listed = store.ListAsync("file:").Select(static pair => (pair.Key, pair.Value.Length, pair.Value[^1]));
            Assert.Equal(expected, await listed.Order().ToListAsync());
        }
    }
}
