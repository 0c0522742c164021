using AkkaKv.Hosting;

namespace AkkaKv.Persistence.Tests;

public sealed class BatchingTests(SharedStore shared) : PersistenceTest(shared)
{
    private readonly TaskCompletionSource _released = new();
    private AppendBatcher _batcher = null!;

    private int Scripts => Network.Commands.Count(command => command == "EVALSHA");

    [Fact]
    public async Task Waiting_requests_share_a_script_and_keep_their_own_outcomes()
    {
        await HoldFirstRequestAsync();
        using var timeout = new CancellationTokenSource();
        var withdrawn = AppendAsync("withdrawn", cancellation: timeout.Token);
        Task<string>[] outcomes = [AppendAsync("a"), AppendAsync("b", expected: 7), AppendAsync("c", tag: "red")];
        await timeout.CancelAsync();

        _released.SetResult();

        Assert.Equal(["[ok]", "[conflict, 0]", "[ok]"], await Task.WhenAll(outcomes));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => withdrawn);
        Assert.Equal(2, Scripts);
        Assert.Equal("1=first 2=a 3=c", await ReadIndexAsync("all"));
        Assert.Equal("3=c", await ReadIndexAsync("tag:red"));
    }

    [Fact]
    public async Task Request_that_the_store_refuses_fails_alone()
    {
        await HoldFirstRequestAsync();
        await Store.PutStringAsync(Key("tag:text"), "text");
        Task<string> good = AppendAsync("a"), bad = AppendAsync("b", tag: "text");

        _released.SetResult();

        Assert.Equal("[ok]", await good);
        Assert.StartsWith("WRONGTYPE", (await Assert.ThrowsAsync<KeyValueStoreException>(() => bad)).Message, StringComparison.Ordinal);
        Assert.Equal("1=first 2=a", await ReadIndexAsync("all"));
    }

    [Fact]
    public async Task Batch_that_is_refused_after_it_was_stored_is_not_stored_again()
    {
        await HoldFirstRequestAsync();
        Task<string>[] outcomes = [AppendAsync("a"), AppendAsync("b")];
        Network.OnWrite(async deliver =>
        {
            Network.OnCommand = null;
            await deliver();
            throw KeyValueStoreException.FromError("OOM the repetition was refused");
        });

        _released.SetResult();

        Assert.Equal(["[ok]", "[ok]"], await Task.WhenAll(outcomes));
        Assert.Equal("1=first 2=a 3=b", await ReadIndexAsync("all"));
    }

    [Fact]
    public async Task Large_request_and_full_batch_do_not_wait()
    {
        await HoldFirstRequestAsync();

        Assert.Equal("[ok]", await AppendAsync("large", bytes: 70_000));
        Task<string> full = AppendAsync("a", bytes: 40_000), next = AppendAsync("b", bytes: 40_000);

        Assert.Equal("[ok]", await full);
        Assert.False(next.IsCompleted);
        _released.SetResult();
        Assert.Equal("[ok]", await next);
    }

    /// <summary>Stores one request, and holds back its reply.</summary>
    private async Task HoldFirstRequestAsync()
    {
        _batcher = new(Network.Before(Store), new(Name));
        var stored = new TaskCompletionSource();
        Network.OnWrite(async deliver =>
        {
            var reply = await deliver();
            Network.OnCommand = null;
            stored.SetResult();
            await _released.Task;
            return reply;
        });
        _ = AppendAsync("first");
        await stored.Task.WaitAsync(Wait.Timeout);
    }

    private async Task<string> AppendAsync(
        string id, long expected = 0, string? tag = null, int bytes = 1, CancellationToken cancellation = default)
    {
        var request = new AppendRequest(id, Key($"events:{id}"), expected);
        request.Add([new(expected + 1, new byte[bytes], tag is null ? [] : [tag])], expected + 1);
        return $"{await _batcher.AppendAsync(request, cancellation).WaitAsync(Wait.Timeout, CancellationToken.None)}";
    }

    private async Task<string> ReadIndexAsync(string index) => string.Join(
        ' ', from entry in await StreamEntry.ReadAsync(Store, Key(index), 1, 9, 9, default) select $"{entry.Id.Number}={entry[0]}");
}
