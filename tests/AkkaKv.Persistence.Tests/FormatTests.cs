using Akka.Persistence.Query;

namespace AkkaKv.Persistence.Tests;

/// <summary>The stored layout, spelled out as the manual describes it. Every later release must read this data.</summary>
public sealed class FormatTests(SharedStore shared) : PersistenceTest(shared)
{
    /// <summary>The JSON serializer, no manifest, and the string "x".</summary>
    private static readonly byte[] Payload = [1, 0, 0, 0, 0, .. "\"x\""u8];

    /// <summary>The timestamp 7, the writer w, no manifest, and the tag red.</summary>
    private static readonly byte[] Event = [7, 0, 0, 0, 0, 0, 0, 0, 1, (byte)'w', 0, 1, 3, .. "red"u8, .. Payload];

    [Fact]
    public async Task Format_1_is_read_and_continued()
    {
        await Store.ExecuteAsync("HSET", [Key("state"), "format", 1, "offset", 5, "id:a", $"3 {Event.Length} 77"]);
        await Store.ExecuteAsync("XADD", [Key("events:a"), "2-77", "o", 5, "e", Event]);
        await Store.ExecuteAsync("XADD", [Key("all"), "5-77", "p", "a", "s", 2, "n", Event.Length]);
        await Store.ExecuteAsync("XADD", [Key("tag:red"), "5-77", "p", "a", "s", 2, "n", Event.Length]);
        await Store.ExecuteAsync("XADD", [Key("ids"), "4-66", "p", "a"]);
        var snapshot = $"1:0000000000000000001:0000000000000000009:{Guid.Empty:N}:2";
        await Store.ExecuteAsync(
            "HSET", [$"akkakv:snapshots:{Name}:a", "newest", snapshot, $"{snapshot}:0", Payload[..6], $"{snapshot}:1", Payload[6..]]);
        var app = await StartAsync();

        var actor = app.Spawn();
        Assert.Equal("x x @3", await actor.RecoveredAsync());
        Assert.Equal("stored 4", await actor.PersistAsync("y"));

        var envelope = Assert.Single(await app.ToArrayAsync(app.Queries.CurrentEventsByTag("red", null)));
        Assert.Equal((Offset.Sequence(5), 7, "red"), (envelope.Offset, envelope.Timestamp, Assert.Single(envelope.Tags)));
        Assert.Equal("5=x 6=y", await app.EventsAsync(app.Queries.CurrentAllEvents(null)));
        Assert.Equal(["a"], await app.ToArrayAsync(app.Queries.CurrentPersistenceIds()));
        Assert.Equal("deleted", await actor.DeleteAsync(2));
        Assert.Equal(1, (await Store.ExecuteAsync("XLEN", [Key("all")])).AsInt64());
    }

    [Fact]
    public async Task Later_format_is_neither_read_nor_written()
    {
        var app = await StartAsync();
        var actor = app.Spawn();
        await actor.Recovery;
        await Store.ExecuteAsync("HSET", [Key("state"), "format", 2]);
        await Store.ExecuteAsync("HSET", [$"akkakv:snapshots:{Name}:b", "newest", "2:other"]);

        Assert.Contains("has format 2", await actor.PersistAsync("x"), StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidDataException>(app.Spawn().RecoveredAsync);
        await Assert.ThrowsAsync<InvalidDataException>(() => app.EventsAsync(app.Queries.AllEvents(null)));
        Assert.Contains("'2:other'", (await Assert.ThrowsAsync<InvalidDataException>(app.Spawn("b").RecoveredAsync)).Message);
    }
}
