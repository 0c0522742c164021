using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class GatheringTests
{
    private static readonly ReplicaId First = new(0);
    private static readonly ReplicaId Second = new(1);
    private static readonly ReplicaId Third = new(2);

    [Fact]
    public void One_server_is_a_majority_of_one() => Assert.Equal(First, new Gathering(First, 1).Decide(At(0)));

    [Fact]
    public void Alone_none_of_three_founds() => Assert.Null(new Gathering(First, 3).Decide(At(0)));

    [Fact]
    public void Who_is_missed_for_a_moment_by_one_and_then_by_another_stays()
    {
        var third = new Gathering(Third, 3);

        Assert.False(third.IsMissedForLong(Second, At(0)));
        Assert.False(third.IsMissedForLong(Second, At(150)));
        Assert.False(third.IsMissedForLong(First, At(2100)));
        Assert.False(third.IsMissedForLong(Second, At(2200)));
    }

    [Fact]
    public void Who_is_missed_by_the_same_server_second_after_second_is_in_the_wrong_cluster()
    {
        var third = new Gathering(Third, 3);

        Assert.False(third.IsMissedForLong(First, At(0)));
        Assert.False(third.IsMissedForLong(First, At(1010)));
        Assert.True(third.IsMissedForLong(First, At(2020)));
    }

    [Fact]
    public void Two_of_three_are_enough_and_the_first_of_them_founds()
    {
        var (second, third) = (new Gathering(Second, 3), new Gathering(Third, 3));

        third.Hear(new Presence(Second, 0, second.Founder(At(0))), At(0));
        second.Hear(new Presence(Third, 0, third.Founder(At(0))), At(0));

        Assert.Null(third.Decide(At(0)));
        Assert.Equal(Second, second.Decide(At(0)));
    }

    [Fact]
    public void Where_there_is_a_cluster_nobody_founds_another()
    {
        var first = new Gathering(First, 3);
        first.Hear(new Presence(Second, 0, First), At(0));
        first.Hear(new Presence(Third, 1, Third), At(0));

        Assert.Equal(Third, first.Decide(At(0)));
    }

    [Fact]
    public void What_was_left_to_one_is_left_to_no_other_that_appears_later()
    {
        var third = new Gathering(Third, 3);
        third.Hear(new Presence(Second, 0, Second), At(0));
        Assert.Equal(Second, third.Founder(At(0)));

        third.Hear(new Presence(First, 0, First), At(100));
        Assert.Equal(Second, third.Founder(At(100)));

        third.Hear(new Presence(Second, 0, First), At(200));
        Assert.Equal(First, third.Founder(At(200)));
    }

    [Fact]
    public void Who_falls_silent_is_not_waited_for()
    {
        var second = new Gathering(Second, 3);
        second.Hear(new Presence(First, 0, First), At(0));
        Assert.Equal(First, second.Founder(At(0)));
        Assert.Equal(First, second.Founder(At(1900)));

        second.Hear(new Presence(Third, 0, Second), At(3000));
        Assert.Equal(Second, second.Decide(At(3000)));
    }

    /// <summary>Servers start at random times or never, and their messages are delayed or lost.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void However_servers_start_there_is_one_cluster_soon(int count)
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
        private readonly Gathering?[] _servers;
        private readonly bool[] _isMember;
        private readonly List<ReplicaId> _founders = [];
        private long _now;
        private int _order;

        public SimulatedServers(int count, int seed)
        {
            _random = new Random(seed);
            _servers = new Gathering?[count];
            _isMember = new bool[count];
            var up = Enumerable.Range(0, count).OrderBy(_ => _random.Next()).Take(_random.Next((count / 2) + 1, count + 1));
            foreach (var slot in up)
            {
                var id = new ReplicaId((byte)slot);
                Later(_random.Next(1500), () =>
                {
                    _servers[slot] = new Gathering(id, count);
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
                Speak(self, new ReplicaId(slot));
            Later(TickMilliseconds, () => Tick(self));
        }

        private void Speak(ReplicaId from, ReplicaId to)
        {
            if (from == to || _random.Next(10) == 0)
                return;
            var said = new Presence(from, _isMember[from.Slot] ? (byte)1 : (byte)0, _servers[from.Slot]!.Founder(At(_now)));
            Later(_random.Next(1, 300), () =>
            {
                if (_servers[to.Slot] is not { } receiver)
                    return;
                if (receiver.Hear(said, At(_now)))
                    Speak(to, from);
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
