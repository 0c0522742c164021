using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Keeps creating and deleting users, while clients of those users send commands to random servers. No server may authorize a command that
/// began after its user's deletion was acknowledged, or refuse one whose user has existed throughout (rule R36).
/// </summary>
internal sealed class AccessWorkload(SimulatedCluster cluster, Prng random)
{
    /// <summary>The number of these clients in the history.</summary>
    private const int ClientNumber = 900;

    private int _names;

    /// <summary>The last user that was created, until its deletion begins.</summary>
    private string? _granted;

    /// <summary>The last user that was deleted.</summary>
    private string? _revoked;

    public int Allowed { get; private set; }

    public int Denied { get; private set; }

    /// <summary>The commands that were decided by the leader's read index.</summary>
    public int Confirmed { get; private set; }

    public static Plan AdjustPlan(Plan plan) => plan with { IsCurrentLevel = true, Upgrades = false };

    public void Begin()
    {
        if (!cluster.Plan.ChangesUsers) return;
        Repeat(milliseconds: 60, ChangeUser);
        Repeat(milliseconds: 6, SendCommand);
    }

    private void Repeat(int milliseconds, Action<SimulatedServer, Replica> action)
    {
        if (cluster.ClientsStop) return;
        cluster.Timeline.After(Timeline.Milliseconds(1 + random.Next(milliseconds)), () => Repeat(milliseconds, action));
        var server = cluster.Servers[random.Next(cluster.Servers.Length)];
        if (server is { IsUp: true, IsPaused: false, Replica: { } replica }) action(server, replica);
    }

    private void ChangeUser(SimulatedServer server, Replica replica)
    {
        if (replica.State.Level < FeatureLevel.Current) return;
        var (deletes, name, command) = (_granted is not null, _granted ?? $"user{++_names}", new OperationWriter());
        _granted = null;
        command.Add("ACL", deletes ? "DELUSER" : "SETUSER", UserList.Open.ToString(), name);
        var request = new ClientRequest(command.Take(), 1, new ChangeSink(deletes ? () => _revoked = name : () => _granted = name));
        server.PostToReplica(() => replica.Submit(request));
    }

    /// <summary>Takes the steps of the gateway. An authorized command is a read, which also tests the reuse of the read index.</summary>
    private void SendCommand(SimulatedServer server, Replica replica)
    {
        var isRevoked = random.Chance(0.5);
        if ((isRevoked ? _revoked : _granted) is not { } name) return;
        var request = new SimulatedRequest(cluster, ClientNumber, static _ => { });
        request.Add(OperationKind.Get, cluster.Keys.Pick(random), null, null);
        ClientRead? read = null;
        Decide(replica.Reads.HasCurrentUsers ? UsersState.Current : replica.Status.Ready ? UsersState.Unconfirmed : UsersState.Outdated);

        void Decide(UsersState users)
        {
            if (server.Replica != replica || server.IsPaused) return;
            var step = AccessRule.Decide(users, isDiagnostic: false);
            if (step == AccessStep.Read)
            {
                var sink = new ReadSink(next => cluster.Timeline.After(Timeline.Milliseconds(0.1), () => Decide(next)));
                read = new ClientRead(ReadScope.Users, default, sink);
                server.PostToReplica(() => replica.Read(read));
            }
            else if (step != AccessStep.Refuse)
            {
                if (read?.ReadIndex is not null) Confirmed++;
                if (Authorize(server, name, isRevoked)) request.ReadAt(server, read?.ReadIndex);
            }
        }
    }

    private bool Authorize(SimulatedServer server, string name, bool wasRevoked)
    {
        var exists = server.Replica!.State.Users?.Find(name) is not null;
        if (exists && wasRevoked)
            throw new SafetyViolationException($"I22: {server.Id} authorizes a command of {name} that began after that user was deleted");
        if (!exists && name == _granted)
            throw new SafetyViolationException($"I22: {server.Id} refuses a command of {name} that began after that user was created");
        if (exists) Allowed++;
        else Denied++;
        return exists;
    }

    private sealed class ChangeSink(Action onChanged) : IClientReplySink
    {
        public void OnReply(ClientReply reply)
        {
            if (reply.Results.Span.StartsWith("+OK"u8) || reply.Results.Span.StartsWith(":1"u8)) onChanged();
        }
    }

    private sealed class ReadSink(Action<UsersState> done) : IClientReadSink
    {
        public void OnReadable(KeyValueState state) => done(UsersState.Current);

        public void OnRefused(ReplyStatus status) => done(UsersState.Unavailable);
    }
}
