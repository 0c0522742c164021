using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>
/// Submits changes of users, functions and scripts to shard 0, and waits until every shard has logged them (rule S6). The agent of shard 0
/// delivers them, whether or not a client waits. Callable from any thread.
/// </summary>
internal sealed class DefinitionForwarder(GatewayContext gateway) : IDisposable
{
    public const string InTransactionError =
        "ERR a change of users, functions or scripts applies to all shards, and so is not allowed inside a transaction";

    /// <summary>Begins the error for a change that has taken effect in some shards. ERR would mean that it was not executed.</summary>
    public const string AcceptedPrefix = "UNCERTAIN the change is accepted";

    private const string NotExecutedError =
        "NOREPLICAS shard 0, which keeps the users, functions and scripts, cannot be reached; nothing was changed";

    private const string UncertainError = "UNCERTAIN shard 0 did not reply in time; the change may or may not take effect";

    /// <summary>The longest pause between two polls of a shard's version.</summary>
    private const int PollMillisecondsMax = 250;

    /// <summary>The longest time for which another shard delays SCRIPT LOAD, which applications send while they serve requests.</summary>
    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();

    /// <summary>The versions that shards are known to have logged.</summary>
    private readonly ConcurrentDictionary<int, long> _logged = new();

    /// <summary>The shards that have missed a timeout and not caught up since. SCRIPT LOAD does not wait for them.</summary>
    private readonly ConcurrentDictionary<int, bool> _late = new();

    /// <summary>The error if this shard lacks the current users, and so cannot authorize a change; otherwise null.</summary>
    public string? Refusal => gateway.View.State.Shard switch
    {
        { Listing.IsRemoved: true } => "ERR this shard has been removed from its deployment; nothing was changed",
        { HasDefinitions: false } => "TRYAGAIN this shard has not received the users from shard 0 yet; nothing was changed",
        _ => null,
    };

    /// <summary>Executes a valid request. The arguments are copied before the method returns.</summary>
    /// <returns>The reply; null for SCRIPT LOAD, which the caller then executes in its own shard, whatever has happened.</returns>
    public Task<RespValue?> ExecuteAsync(Operation operation, RequestArguments arguments)
    {
        var copies = new ReadOnlyMemory<byte>[arguments.Count - 1];
        for (var i = 0; i < copies.Length; i++)
            copies[i] = arguments[i + 1].ToArray();
        return Task.Run(async () =>
        {
            var request = new OwnedRequest(operation.Name.Split('|')[0], copies);
            if (operation is not ScriptLoad)
                return await ChangeAsync(request).ConfigureAwait(false);
            await LoadScriptAsync(request).ConfigureAwait(false);
            return null;
        });
    }

    /// <summary>Ends all waits. The source has no timer, and stays usable for clients that are still being served.</summary>
    public void Dispose() => _stop.Cancel();

    private async Task<RespValue> ChangeAsync(OwnedRequest request)
    {
        // A call without a reply may still take effect. Only a change that was never sent is known to have none.
        var timeout = gateway.Settings.RequestTimeout;
        if (await CallAsync(0, ShardOperation.Request<ShardVersion>(), timeout).ConfigureAwait(false) is null)
            return Error(NotExecutedError);
        var reply = await CallAsync(0, request, 2 * timeout).ConfigureAwait(false) ?? Error(UncertainError);
        return reply.IsError || await FindLateShardAsync(timeout, skipsLate: false).ConfigureAwait(false) is not { } late
            ? reply
            : Error($"{AcceptedPrefix}, but shard {late} has not confirmed it in time; it will reach all shards later");
    }

    private async Task LoadScriptAsync(OwnedRequest request)
    {
        if (_late.ContainsKey(0) || Refusal is not null)
            return;
        var reply = await CallAsync(0, request, ScriptTimeout).ConfigureAwait(false);
        if (reply is null)
            MarkLate(0, version: 1);
        else if (!reply.IsError)
            await FindLateShardAsync(ScriptTimeout, skipsLate: true).ConfigureAwait(false);
    }

    /// <summary>Waits until all shards have the current version of shard 0. Returns one that misses the timeout, or null.</summary>
    private async Task<int?> FindLateShardAsync(TimeSpan timeout, bool skipsLate)
    {
        var reply = await CallAsync(0, ShardOperation.Request<ShardRecipients>(), timeout).ConfigureAwait(false);
        if (reply is not { IsError: false, Items: [{ Integer: var version }, ..] })
            return MarkLate(0, version: 1);

        Remember(0, version);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(timeout);
        var shards = reply.Items.Skip(1).Select(static id => (int)id.Integer).Where(id => !skipsLate || !_late.ContainsKey(id));
        var late = await Task.WhenAll(shards.Select(
            async id => await WaitForAsync(id, version, deadline.Token).ConfigureAwait(false) ? (int?)null : MarkLate(id, version)))
            .ConfigureAwait(false);
        return late.Min();
    }

    /// <summary>Polls the shard in the background until it has the version, and returns its id.</summary>
    private int MarkLate(int shard, long version)
    {
        if (_late.TryAdd(shard, true))
            _ = WatchAsync();
        return shard;

        async Task WatchAsync()
        {
            _logged.TryRemove(shard, out _);
            await WaitForAsync(shard, version, _stop.Token).ConfigureAwait(false);
            _late.TryRemove(shard, out _);
        }
    }

    /// <summary>Returns true once a shard has logged a version or is removed. In its own shard, this server must apply it.</summary>
    private async Task<bool> WaitForAsync(int shard, long version, CancellationToken cancellation)
    {
        for (var pause = 1; !cancellation.IsCancellationRequested; pause = Math.Min(2 * pause, PollMillisecondsMax))
        {
            var own = gateway.View.State.Shard;
            if (shard != own?.Id && _logged.GetValueOrDefault(shard) < version
                && await CallAsync(shard, ShardOperation.Request<ShardVersion>(), cancellation).ConfigureAwait(false) is { } reply)
            {
                Remember(shard, reply.Integer);
            }

            var logged = shard == own?.Id ? own.Definitions.Version : _logged.GetValueOrDefault(shard);
            if (logged >= version || own?.Directory.Shards.ElementAtOrDefault(shard)?.IsRemoved == true)
                return true;
            await Task.Delay(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private void Remember(int shard, long version) => _logged.AddOrUpdate(shard, version, (_, known) => Math.Max(known, version));

    private async Task<RespValue?> CallAsync(int shard, OwnedRequest request, TimeSpan timeout)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(timeout);
        return await CallAsync(shard, request, deadline.Token).ConfigureAwait(false);
    }

    /// <summary>Returns null if the outcome is unknown.</summary>
    private async Task<RespValue?> CallAsync(int shard, OwnedRequest request, CancellationToken cancellation)
    {
        if (gateway.Settings.ShardLinks is not { } links)
            return null;
        var reply = new TaskCompletionSource<RespValue?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = cancellation.Register(() => reply.TrySetResult(null));
        links.Call(shard, request, value => reply.TrySetResult(value));
        return await reply.Task.ConfigureAwait(false);
    }

    private static RespValue Error(string text) => new(RespKind.Error, Encoding.UTF8.GetBytes(text), 0, []);
}
