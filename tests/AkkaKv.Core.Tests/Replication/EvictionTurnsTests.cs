using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class EvictionTurnsTests
{
    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(50);

    private readonly EvictionTurns _turns = new(TurnMax);

    private long[] MaySend => [.. new long[] { 1, 2, 3, 4 }.Where(_turns.MaySend)];

    [Fact]
    public void Sessions_yield_to_a_waiting_one_that_has_gone_longer_without_a_write()
    {
        foreach (var session in (long[])[1, 2, 3]) _turns.OnDataAdded(session);
        Assert.Equal([1, 2, 3, 4], MaySend);

        _turns.OnTurnedAway(3);
        _turns.OnTurnedAway(2);
        Assert.Equal([1, 2, 4], MaySend);

        _turns.OnDataAdded(1);
        _turns.OnDataAdded(2);
        Assert.Equal([3, 4], MaySend);
    }

    [Fact]
    public void Turn_that_is_not_used_ends_but_only_while_there_is_room()
    {
        var now = default(Instant);
        _turns.OnDataAdded(1);
        _turns.OnTurnedAway(2);

        _turns.Advance(hasRoom: false, now);
        _turns.Advance(hasRoom: true, now += TurnMax * 10);
        Assert.False(_turns.MaySend(1));
        _turns.Advance(hasRoom: true, now + TurnMax);

        Assert.Equal((true, Instant.Never), (_turns.MaySend(1), _turns.TurnEnd));
    }
}
