using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaKv.Hosting.Tests.Api;

/// <summary>Strings, JSON, counters, listings and batches.</summary>
[Collection(nameof(SharedApplication))]
public sealed partial class ExtensionTests(ApplicationFixture application)
{
    private readonly IKeyValueStore _store = application.Store;

    [Fact]
    public async Task Strings_and_JSON_are_stored_as_UTF8()
    {
        await _store.PutStringAsync("text", "grüß 🙂");
        await _store.PutJsonAsync("reflected", new Parcel("Oslo", 3));
        await _store.PutJsonAsync("generated", new Parcel("Oslo", 3), ParcelJson.Default.Parcel, TimeSpan.FromHours(1));

        Assert.Equal("grüß 🙂"u8.ToArray(), await _store.GetAsync("text"));
        Assert.Equal("""{"City":"Oslo","Weight":3}""", await _store.GetStringAsync("reflected"));
        Assert.Equal("""{"city":"Oslo","weight":3}""", await _store.GetStringAsync("generated"));
        Assert.Equal(new Parcel("Oslo", 3), await _store.GetJsonAsync<Parcel>("reflected"));
        Assert.Equal(new Parcel("Oslo", 3), await _store.GetJsonAsync("generated", ParcelJson.Default.Parcel));
        Assert.InRange((await _store.ExecuteAsync("TTL", ["generated"])).AsInt64(), 1, 3600);
        Assert.Null(await _store.GetJsonAsync<Parcel>("missing"));
        await Assert.ThrowsAsync<JsonException>(() => _store.GetJsonAsync<Parcel>("text"));
        await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.IncrementAsync("text"));
    }

    [Fact]
    public async Task Implementation_without_commands_has_strings_and_reports_the_rest_as_unsupported()
    {
        IKeyValueStore minimal = new MinimalStore(_store);

        await minimal.PutStringAsync("minimal", "yes");

        Assert.Equal("yes", await minimal.GetStringAsync("minimal"));
        var refused = await Assert.ThrowsAsync<NotSupportedException>(() => minimal.IncrementAsync("count"));
        Assert.Contains(nameof(MinimalStore), refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prefix_is_taken_literally_at_any_length()
    {
        var longPrefix = "p:" + new string('*', 2000);
        string[] prefixes = ["p:*", "p:?", "p:[a]", @"p:\", "p:a", "p:[^", "p:é", longPrefix + "x", longPrefix + "y", "p:", "none"];
        string[] keys = [.. prefixes[..^1].SelectMany(prefix => new[] { prefix, prefix + "1" })];
        foreach (var key in keys)
            await _store.PutStringAsync(key, key);

        foreach (var prefix in prefixes)
        {
            var expected = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal);
            Assert.Equal(expected, await _store.ListKeysAsync(prefix).Order(StringComparer.Ordinal).ToListAsync());
        }
    }

    [Fact]
    public async Task Keys_of_many_pages_are_each_listed_once()
    {
        const int Count = 200_000;
        await _store.ExecuteAsync("FLUSHALL", []);
        foreach (var numbers in Enumerable.Range(0, Count).Chunk(20_000))
            await _store.ExecuteAsync("MSET", [.. numbers.SelectMany(i => new CommandArgument[] { $"n:{i}", i })]);
        await _store.ExecuteAsync("SADD", ["n:777-set", "member"]);

        var keys = await _store.ListKeysAsync("n:").ToListAsync();
        var strings = await _store.ListAsync("n:777").ToListAsync();
        await _store.ExecuteAsync("FLUSHALL", []);

        Assert.Equal((Count + 1, Count + 1), (keys.Count, keys.Distinct().Count()));
        Assert.Equal(111, strings.Count);
        Assert.All(strings, pair => Assert.Equal(pair.Key, "n:" + Encoding.UTF8.GetString(pair.Value)));
    }

    [Fact]
    public async Task Batch_changes_nothing_unless_every_condition_holds()
    {
        await _store.ExecuteAsync("MSET", ["b:stock", 5, "b:cart", "", "b:session", "s"]);
        await _store.ExecuteAsync("SADD", ["b:set", "member"]);
        KeyValueBatch Order() => new KeyValueBatch()
            .Put("b:stock", 4).Delete("b:cart").Put("b:order", "new", TimeSpan.FromHours(1)).Expire("b:session", TimeSpan.FromHours(1))
            .IfEquals("b:stock", 5).IfEquals("b:cart", "").IfAbsent("b:order").IfExists("b:set");
        async Task<string> StateAsync() => $"{await _store.ExecuteAsync("MGET", ["b:stock", "b:cart", "b:order"])}";

        Assert.False(await _store.CommitAsync(Order().IfEquals("b:session", "other")));
        Assert.False(await _store.CommitAsync(Order().IfEquals("b:missing", "")));
        Assert.False(await _store.CommitAsync(Order().IfEquals("b:set", "member")));
        Assert.False(await _store.CommitAsync(Order().IfExists("b:missing")));
        Assert.False(await _store.CommitAsync(Order().IfAbsent("b:set")));
        Assert.Equal("[5, , nil]", await StateAsync());

        Assert.True(await _store.CommitAsync(Order()));
        Assert.Equal("[4, nil, new]", await StateAsync());
        Assert.InRange((await _store.ExecuteAsync("TTL", ["b:order"])).AsInt64(), 1, 3600);
        Assert.InRange((await _store.ExecuteAsync("TTL", ["b:session"])).AsInt64(), 1, 3600);
        Assert.True(await _store.CommitAsync(new KeyValueBatch()));
    }

    [Fact]
    public async Task Batch_that_fails_makes_none_of_its_changes()
    {
        await _store.PutStringAsync("f:kept", "yes");
        static KeyValueBatch Deletion() => new KeyValueBatch().Delete("f:kept");

        await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.CommitAsync(Deletion().Put(new string('k', 65_537), "v")));
        await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.CommitAsync(Deletion().Put("f:large", new byte[65_537])));
        Assert.Throws<ArgumentOutOfRangeException>(() => Deletion().Put("f:key", "v", TimeSpan.Zero));
        await using (await FullMemory.BeginAsync(_store))
        {
            var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.CommitAsync(Deletion().Put("f:key", "v")));
            Assert.StartsWith("OOM", refused.Message, StringComparison.Ordinal);
            Assert.Equal("yes", await _store.GetStringAsync("f:kept"));
            Assert.True(await _store.CommitAsync(Deletion()));
        }
    }

    [Fact]
    public async Task Large_batch_is_committed_and_concurrent_batches_have_one_winner()
    {
        var batches = Enumerable.Range(0, 4).Select(writer => Enumerable.Range(0, 20_000)
            .Aggregate(new KeyValueBatch().IfAbsent("w:0"), (batch, i) => batch.Put($"w:{i}", writer)));

        var committed = await Task.WhenAll(batches.Select(batch => _store.CommitAsync(batch)));

        Assert.Single(committed, true);
        var values = await _store.ListAsync("w:").Select(pair => Encoding.UTF8.GetString(pair.Value)).ToListAsync();
        Assert.Equal(Enumerable.Repeat($"{Array.IndexOf(committed, true)}", 20_000), values);
    }

    private sealed record Parcel(string City, int Weight);

    [JsonSerializable(typeof(Parcel)), JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    private sealed partial class ParcelJson : JsonSerializerContext;

    /// <summary>Has exactly the members that the interface had when it was first released.</summary>
    private sealed class MinimalStore(IKeyValueStore inner) : IKeyValueStore
    {
        public Task<byte[]?> GetAsync(string key, CancellationToken cancellation) => inner.GetAsync(key, cancellation);

        public Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter, CancellationToken cancellation) =>
            inner.PutAsync(key, value, expiresAfter, cancellation);

        public Task<bool> DeleteAsync(string key, CancellationToken cancellation) => inner.DeleteAsync(key, cancellation);

        public Task<bool> CompareAndSetAsync(
            string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter, CancellationToken cancellation) =>
            inner.CompareAndSetAsync(key, expected, value, expiresAfter, cancellation);

        public Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation) =>
            inner.ExpireAsync(key, after, cancellation);

        public IAsyncEnumerable<byte[]?> WatchAsync(string key, CancellationToken cancellation) => inner.WatchAsync(key, cancellation);
    }
}
