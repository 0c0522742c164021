namespace AkkaKv.Core.State;

/// <summary>
/// When an item was last used, and how often, in 32 bits: 27 of a clock that ticks 19 times a second and comes round after 81 days, and 5
/// with the logarithm of a count, which is halved every quarter of an hour. Each server has its own, and those of the leader's server
/// decide what makes room (rule R23): replicas need not agree on them.
/// </summary>
internal readonly record struct Usage(uint Bits)
{
    /// <summary>Ticks of a TimeSpan are cut by so many bits: 52 ms are left.</summary>
    private const int TickBits = 19;
    private const int LevelBits = 5;
    private const uint LevelMax = (1 << LevelBits) - 1;

    /// <summary>What is new has not had the time to be used often, and must not go for that.</summary>
    private const uint InitialLevel = 2;
    private const int DecayBits = 14;
    private const uint ClockMask = uint.MaxValue >> LevelBits;

    /// <summary>A thread may still have the time of a moment ago.</summary>
    private const uint StaleTicksMax = 1024;

    /// <summary>What the clock shows after so long.</summary>
    public static uint ClockAfter(TimeSpan running) => (uint)(running.Ticks >> TickBits) & ClockMask;

    public static Usage New(uint clock) => new((clock << LevelBits) | InitialLevel);

    /// <summary>What it is after one more use.</summary>
    /// <param name="clock">The present.</param>
    /// <param name="random">Any number: the more often it was used, the seldomer the counter goes up.</param>
    public Usage AfterAccess(uint clock, ulong random)
    {
        var level = LevelAt(clock);
        if (level < LevelMax && (random & ((1UL << (int)level) - 1)) == 0) level++;
        return new Usage((clock << LevelBits) | level);
    }

    /// <summary>For how long it was not used.</summary>
    public TimeSpan IdleAt(uint clock) => new((long)TicksSince(clock) << TickBits);

    /// <summary>The greater, the less time has passed since it was used: 27 bits.</summary>
    public uint RecencyAt(uint clock) => ClockMask - TicksSince(clock);

    /// <summary>The binary logarithm of how often it is used in a quarter of an hour.</summary>
    public uint LevelAt(uint clock)
    {
        var (level, decay) = (Bits & LevelMax, TicksSince(clock) >> DecayBits);
        return level > decay ? level - decay : 0;
    }

    private uint TicksSince(uint clock)
    {
        var ticks = (clock - (Bits >> LevelBits)) & ClockMask;
        return ticks > ClockMask - StaleTicksMax ? 0 : ticks;
    }
}
