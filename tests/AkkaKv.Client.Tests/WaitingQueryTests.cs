using AkkaKv.Core.Search;
using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Queries of a search index that is being built.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class WaitingQueryTests(SharedStores stores)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Query_that_waits_for_a_build_delays_no_write_and_can_be_cancelled(bool isRemote)
    {
        var (server, name) = (stores.Single, $"waiting:{isRemote}");
        await using var client = SharedStores.ClientOf(server);
        IKeyValueStore store = isRemote ? client : server;
        using var cancellation = new CancellationTokenSource();
        server.View.State.Indexes.Pace = IndexPace.Default with { StepWork = 0, InlineTableBytes = -1 };
        try
        {
            await store.ExecuteAsync("FT.CREATE", [name, "PREFIX", 1, name, "SCHEMA", "n", "NUMERIC"]);
            var cancelled = store.ExecuteAsync("FT.SEARCH", [name, "*"], cancellation.Token);
            var query = store.ExecuteAsync("FT.SEARCH", [name, "*"]);
            await Wait.UntilAsync(async () =>
                $"{await server.ExecuteAsync("CLIENT", ["LIST"])}".Contains("cmd=ft.search", StringComparison.Ordinal));

            // The server ends a query's wait after 30 s.
            await store.ExecuteAsync("HSET", [name, "n", 1]).WaitAsync(TimeSpan.FromSeconds(25));
            await cancellation.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
            Assert.False(query.IsCompleted);
            server.View.State.Indexes.Pace = IndexPace.Default;
            await store.PutStringAsync($"{name}:wake", "An entry makes the replica continue the build.");
            Assert.Equal(1, (await query).AsList()[0].AsInt64());
        }
        finally
        {
            server.View.State.Indexes.Pace = IndexPace.Default;
            await server.ExecuteAsync("FT.DROPINDEX", [name, "DD"]);
        }
    }
}
