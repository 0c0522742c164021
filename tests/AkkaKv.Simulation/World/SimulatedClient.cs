using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that issues one request at a time, as a client session does: it reads from local memory if possible, and otherwise through the
/// replica. Its requests and replies are recorded in the history.
/// </summary>
internal sealed class SimulatedClient(SimulatedCluster cluster, int number, int home, Prng random)
{
    private readonly OperationWriter _commands = new();
    private SimulatedRequest? _request;
    private SimulatedServer? _server;

    /// <summary>The number of requests that got a result since the faults ended.</summary>
    public int RepliesSinceHeal { get; private set; }

    public bool IsIdle => _request is null;

    public void Begin() => ScheduleNext();

    /// <summary>Handles the loss of the connection. The outcome of a pending write is unknown.</summary>
    public void OnServerDied(SimulatedServer server)
    {
        if (_request is null || _server != server) return;
        var request = _request;
        _request = null;
        request.Forget();
        ScheduleNext();
    }

    private void ScheduleNext() => cluster.Timeline.After(
        Timeline.Milliseconds(cluster.Plan.ThinkMilliseconds * (0.1 + (2 * random.NextDouble()))), Act);

    private void Act()
    {
        if (cluster.ClientsStop) return;

        // A removed server that missed its removal may run on, and refuse every request. Its clients move away at last.
        var isHomeUsable = cluster.Servers[home].IsUp && (!cluster.IsHealed || cluster.Members.Contains(cluster.Servers[home]));
        var ordinal = isHomeUsable && random.Chance(0.9) ? home : random.Next(cluster.Servers.Length);
        _server = cluster.Servers[ordinal];
        if (!_server.IsUp || _server.IsPaused || (cluster.Plan.UsesModuleTypes && _server.Replica!.State.Level < FeatureLevel.V7))
        {
            ScheduleNext();
            return;
        }

        if (random.Chance(cluster.Plan.Reads)) Read(random.Chance(0.2) ? 2 : 1);
        else Write(random.Chance(0.2) ? 3 : 1);
    }

    private void Read(int count)
    {
        var request = new SimulatedRequest(cluster, number, Done);
        for (var i = 0; i < count; i++) request.Add(OperationKind.Get, cluster.Keys.Pick(random), null, null);
        _request = request;
        request.ReadAt(_server!);
    }

    private void Write(int countMax)
    {
        var request = new SimulatedRequest(cluster, number, Done);
        var count = 1 + random.Next(countMax);
        for (var i = 0; i < count; i++) WriteCommand(request);
        _request = request;
        request.WriteAt(_server!, _commands.Take());
    }

    private void WriteCommand(SimulatedRequest request)
    {
        var key = cluster.Keys.Pick(random);
        var register = Register.Of(key);
        var text = cluster.Keys.NextValue();
        var expected = (string?)null;
        var milliseconds = (int?)null;
        var kind = OperationKind.Set;
        if (KeySpace.Expires(key) && random.Chance(0.6))
        {
            milliseconds = 20 + random.Next(400);
        }
        else
        {
            kind = register.Choose(random.Next(6), wasSeen: cluster.Keys.LastSeen(key) is not null);
        }

        if (kind == OperationKind.SetIfEqual) expected = cluster.Keys.LastSeen(key);
        request.Add(kind, key, RegisterModel.HasInput(kind) ? text : null, expected);
        var isNew = kind == OperationKind.Set && milliseconds is null && register.IsString
            && cluster.Upgrades.TryWriteNewCommand(_server!, _commands, key, text);
        if (isNew) return;
        if (register is ModuleRegister module && cluster.Checks.Reference.State?.Peek(register.KeyOf(key)) is not null)
            module.WriteToExisting(_commands, kind, key, text, expected);
        else
            register.Write(_commands, kind, key, text, expected, milliseconds);
    }

    private void Done(bool hasResult)
    {
        _request = null;
        if (hasResult && cluster.IsHealed) RepliesSinceHeal++;
        ScheduleNext();
    }
}
