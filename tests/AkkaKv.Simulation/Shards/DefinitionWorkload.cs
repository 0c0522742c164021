using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Changes users, functions and scripts until the faults end. Some changes take the route of a client's, through any shard's
/// <see cref="SimulatedForwarder"/>. Most of the rest go straight to shard 0, and the others to any store, which may not have joined yet,
/// or may have joined while the change was in flight.
/// </summary>
internal sealed class DefinitionWorkload(SimulatedDeployment deployment, Prng random)
{
    private const int PauseMillisecondsMax = 200;

    private readonly Dictionary<SimulatedServer, SimulatedForwarder> _forwarders = [];

    /// <summary>True once every server that still runs has replied to all forwarded changes.</summary>
    public bool IsIdle => _forwarders.Values.All(static forwarder => forwarder.Pending == 0 || !forwarder.IsRunning);

    public void Begin() => deployment.Timeline.After(Timeline.Milliseconds(random.Next(PauseMillisecondsMax)), () =>
    {
        if (deployment.IsHealed) return;
        var tokens = Draw();
        var request = new OwnedRequest(tokens[0], [.. tokens.Skip(1).Select(Encoding.ASCII.GetBytes)]);
        var isForwarded = random.Chance(0.25);
        var store = deployment.Stores[!isForwarded && random.Chance(0.6) ? 0 : random.Next(deployment.Stores.Count)];
        var server = store.PickServer(random);
        if (isForwarded && server?.Replica?.State.Shard is { } shard && DefinitionCoordinator.FindRefusal(shard) is null)
            ForwarderOf(store, server).Forward(request);
        else
            store.Call(server, request, static _ => { });
        Begin();
    });

    private SimulatedForwarder ForwarderOf(SimulatedShard store, SimulatedServer server) =>
        _forwarders.GetValueOrDefault(server) is { IsRunning: true } running
            ? running
            : _forwarders[server] = new SimulatedForwarder(deployment, store, server);

    /// <summary>The names are few, so that changes collide, and functions move between libraries.</summary>
    private string[] Draw() => random.Next(12) switch
    {
        0 or 1 => ["ACL", "SETUSER", UserList.Open.ToString(), Name("user"), "resetkeys", "~" + Name("key")],
        2 => ["ACL", "DELUSER", UserList.Open.ToString(), Name("user")],
        3 or 4 or 5 =>
        [
            "FUNCTION", "LOAD", "REPLACE",
            $"#!lua name={Name("library")}\nredis.register_function('{Name("function")}', function() return '{Name("result")}' end)",
        ],
        6 => ["FUNCTION", "DELETE", Name("library")],
        7 => [random.Chance(0.7) ? "SCRIPT" : "FUNCTION", "FLUSH"],
        8 => ["SCRIPT", "LIMIT", random.Chance(0.5) ? "LONG" : "SHORT"],
        _ => ["SCRIPT", "LOAD", $"return '{Name("a")}{Name("b")}'"],
    };

    private string Name(string prefix) => prefix + (char)('a' + random.Next(4));
}
