using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class JoinPolicyTests
{
    private static readonly ReplicaId First = new(0);
    private static readonly ReplicaId Second = new(1);
    private static readonly ReplicaId Third = new(2);

    [Fact]
    public void One_server_is_a_majority_of_one() => Assert.Equal(First, new JoinPolicy(First, 1).Decide(At(0)));

    [Fact]
    public void One_of_three_servers_does_not_bootstrap_alone() => Assert.Null(new JoinPolicy(First, 3).Decide(At(0)));

    [Fact]
    public void Brief_reports_from_different_servers_do_not_confirm_a_wrong_cluster()
    {
        var third = new JoinPolicy(Third, 3);

        Assert.False(third.ConfirmsWrongCluster(Second, At(0)));
        Assert.False(third.ConfirmsWrongCluster(Second, At(150)));
        Assert.False(third.ConfirmsWrongCluster(First, At(2100)));
        Assert.False(third.ConfirmsWrongCluster(Second, At(2200)));
    }

    [Fact]
    public void Repeated_reports_from_one_server_confirm_a_wrong_cluster()
    {
        var third = new JoinPolicy(Third, 3);

        Assert.False(third.ConfirmsWrongCluster(First, At(0)));
        Assert.False(third.ConfirmsWrongCluster(First, At(1010)));
        Assert.True(third.ConfirmsWrongCluster(First, At(2020)));
    }

    [Fact]
    public void Lowest_slot_bootstraps_when_two_of_three_servers_are_up()
    {
        var (second, third) = (new JoinPolicy(Second, 3), new JoinPolicy(Third, 3));

        third.Record(new Presence(Second, 0, second.VoteForFounder(At(0))), At(0));
        second.Record(new Presence(Third, 0, third.VoteForFounder(At(0))), At(0));

        Assert.Null(third.Decide(At(0)));
        Assert.Equal(Second, second.Decide(At(0)));
    }

    [Fact]
    public void Server_joins_an_existing_cluster_instead_of_bootstrapping()
    {
        var first = new JoinPolicy(First, 3);
        first.Record(new Presence(Second, 0, First), At(0));
        first.Record(new Presence(Third, 1, Third), At(0));

        Assert.Equal(Third, first.Decide(At(0)));
    }

    [Fact]
    public void Vote_changes_only_when_the_candidate_votes_for_another_server()
    {
        var third = new JoinPolicy(Third, 3);
        third.Record(new Presence(Second, 0, Second), At(0));
        Assert.Equal(Second, third.VoteForFounder(At(0)));

        third.Record(new Presence(First, 0, First), At(100));
        Assert.Equal(Second, third.VoteForFounder(At(100)));

        third.Record(new Presence(Second, 0, First), At(200));
        Assert.Equal(First, third.VoteForFounder(At(200)));
    }

    [Fact]
    public void Vote_for_a_silent_candidate_expires()
    {
        var second = new JoinPolicy(Second, 3);
        second.Record(new Presence(First, 0, First), At(0));
        Assert.Equal(First, second.VoteForFounder(At(0)));
        Assert.Equal(First, second.VoteForFounder(At(1900)));

        second.Record(new Presence(Third, 0, Second), At(3000));
        Assert.Equal(Second, second.Decide(At(3000)));
    }

    /// <summary>Servers start at random times or never, and their messages are delayed or lost.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void Exactly_one_cluster_forms_for_any_start_order(int count)
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var servers = new SimulatedServers(count, seed);
            var founders = servers.Run(until: 20_000);
            Assert.True(founders.Count == 1, $"seed {seed}: founded by {string.Join(", ", founders)}");
            Assert.True(servers.AllJoined, $"seed {seed}: some never joined");
        }
    }

    private static Instant At(long milliseconds) => new(1_000_000 * (milliseconds + 1_000_000));

    /// <summary>Servers that exchange messages as <see cref="MembershipActor"/> does, over a network with delays and losses.</summary>
    private sealed class SimulatedServers
    {
        private const int TickMilliseconds = 100;

        private readonly Random _random;
        private readonly PriorityQueue<Action, (long Time, int Order)> _events = new();
        private readonly JoinPolicy?[] _servers;
        private readonly bool[] _isMember;
        private readonly List<ReplicaId> _founders = [];
        private long _now;
        private int _order;

        public SimulatedServers(int count, int seed)
        {
            _random = new Random(seed);
            _servers = new JoinPolicy?[count];
            _isMember = new bool[count];
            var up = Enumerable.Range(0, count).OrderBy(_ => _random.Next()).Take(_random.Next((count / 2) + 1, count + 1));
            foreach (var slot in up)
            {
                var id = new ReplicaId((byte)slot);
                Later(_random.Next(1500), () =>
                {
                    _servers[slot] = new JoinPolicy(id, count);
                    Tick(id);
                });
            }
        }

        public bool AllJoined => Enumerable.Range(0, _servers.Length).All(slot => _servers[slot] is null || _isMember[slot]);

        public List<ReplicaId> Run(long until)
        {
            while (_events.TryDequeue(out var happen, out var at) && at.Time <= until)
            {
                _now = at.Time;
                happen();
            }

            return _founders;
        }

        private void Later(int milliseconds, Action happen) => _events.Enqueue(happen, (_now + milliseconds, _order++));

        private void Tick(ReplicaId self)
        {
            Join(self);
            for (byte slot = 0; slot < _servers.Length; slot++)
                SendPresence(self, new ReplicaId(slot));
            Later(TickMilliseconds, () => Tick(self));
        }

        private void SendPresence(ReplicaId from, ReplicaId to)
        {
            if (from == to || _random.Next(10) == 0)
                return;
            var sent = new Presence(from, _isMember[from.Slot] ? (byte)1 : (byte)0, _servers[from.Slot]!.VoteForFounder(At(_now)));
            Later(_random.Next(1, 300), () =>
            {
                if (_servers[to.Slot] is not { } receiver)
                    return;
                if (receiver.Record(sent, At(_now)))
                    SendPresence(to, from);
                Join(to);
            });
        }

        private void Join(ReplicaId self)
        {
            if (_isMember[self.Slot] || _servers[self.Slot]!.Decide(At(_now)) is not { } server)
                return;
            if (server == self)
                _founders.Add(self);
            _isMember[self.Slot] = true;
        }
    }
}
